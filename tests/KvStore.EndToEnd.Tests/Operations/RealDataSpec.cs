using System.Text;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// Loads the machine's package index into a real cluster with redis-cli, and compares every record after each event in the
/// cluster.
/// </summary>
[Trait("Part", "operations")]
public sealed class RealDataSpec(ITestOutputHelper output) : IAsyncLifetime
{
    private IReadOnlyList<(string Key, string Value)> _records = [];
    private RealCluster _cluster = null!;
    private RealNode? _fourth;
    private RealNode? _fifth;

    public async Task InitializeAsync()
    {
        _records = await PackageRecords.Read(TestLength.Of(3_000, int.MaxValue));
        _cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(RealDataSpec)));
    }

    public async Task DisposeAsync()
    {
        if (_fourth is not null) await _fourth.DisposeAsync();
        if (_fifth is not null) await _fifth.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Every_record_is_there_after_a_kill_a_joining_node_and_a_replacement()
    {
        await Load(_records, through: 1);
        await AllAreThere(_cluster.RespPort(2));

        await _cluster.Kill(3);
        await AllAreThere(_cluster.RespPort(1));
        await Revise(through: 2);
        await _cluster.Up();
        await UntilHealed(_cluster.Api(1), _cluster.Api(2), _cluster.Api(3));
        await AllAreThere(_cluster.RespPort(3));

        await _cluster.Down();
        await TheDataDirectoriesAreAlike();
        await OneChangedByteIsNoticed();
        await _cluster.Up();

        await AFourthNodeJoins();
        await AllAreThere(_fourth!.Ports.Resp);

        await TheSecondIsLostAndReplaced();
        await AllAreThere(_fifth!.Ports.Resp);
        await ThePrimariesHoldAlike(
            (_cluster.Api(1), _cluster.DataOf(1)), (_cluster.Api(3), _cluster.DataOf(3)), (_fourth.Api, _fourth.Data),
            (_fifth.Api, _fifth.Data));
    }

    private async Task Load(IReadOnlyList<(string Key, string Value)> records, int through)
    {
        var commands = string.Concat(
            records.Select(record => Encoding.Latin1.GetString(RespConnection.Encode("SET", record.Key, record.Value))));
        var pipe = await Programs.Run("redis-cli", ["-p", $"{_cluster.RespPort(through)}", "--pipe"], commands, Encoding.Latin1);
        Assert.EndsWith($"errors: 0, replies: {records.Count}", pipe.Output, StringComparison.Ordinal);
        output.WriteLine($"{records.Count} records, {records.Sum(record => (long)record.Value.Length)} bytes, largest "
            + $"{records.Max(record => record.Value.Length)}, loaded through node {through}");
    }

    private async Task AllAreThere(int port)
    {
        using var connection = await RespClient.Connect(port);
        var answers = await connection.AskAll([.. _records.Select(record => (string[])["GET", record.Key])]);
        for (var i = 0; i < _records.Count; i++)
            Assert.True(answers[i].Text == _records[i].Value, $"{_records[i].Key} is {answers[i]}");
        output.WriteLine($"{answers.Count} records compared through port {port}");
    }

    /// <summary>Updates every tenth record while one node is down.</summary>
    private async Task Revise(int through)
    {
        var revised = _records.Select((record, i) => i % 10 == 0 ? (record.Key, Value: $"{record.Value}\nRevised: yes") : record)
            .ToList();
        await Load([.. revised.Where((_, i) => i % 10 == 0)], through);
        _records = revised;
    }

    private static async Task UntilHealed(params HttpApi[] nodes)
    {
        await Waiting.UntilHintsAreDelivered(nodes);
        await Waiting.UntilTreesAreEqual(nodes);
    }

    private async Task TheDataDirectoriesAreAlike()
    {
        var dumps = new List<ILookup<int, string>>();
        for (var node = 1; node <= 3; node++) dumps.Add(await DataDumps.Of(_cluster.DataOf(node)));
        Assert.Equal(_records.Count, DataDumps.AssertAlike(dumps, replicas: 3));
    }

    /// <summary>Waits for convergence, stops the nodes, and compares the partitions for which they are primaries.</summary>
    private async Task ThePrimariesHoldAlike(params (HttpApi Api, string Data)[] nodes)
    {
        await UntilHealed([.. nodes.Select(node => node.Api)]);
        var primaries = await RingChanges.PrimariesOf(nodes[0].Api);
        var ids = new List<string>();
        foreach (var node in nodes) ids.Add((await node.Api.Get("status")).GetProperty("node_id").GetString()!);
        await Task.WhenAll(_fourth!.Stop(), _fifth!.Stop(), _cluster.Down());
        var dumps = new Dictionary<string, ILookup<int, string>>();
        foreach (var (id, node) in ids.Zip(nodes)) dumps[id] = await DataDumps.Of(node.Data);
        Assert.Equal(_records.Count, DataDumps.AssertAlike(dumps, primaries));
    }

    /// <summary>Corrupts one record, and one byte of each SSTable. The dump must stop and name the file.</summary>
    private async Task OneChangedByteIsNoticed()
    {
        var bytes = Encoding.Latin1.GetBytes(_records[1].Value);
        var files = new DirectoryInfo(_cluster.DataOf(2)).GetFiles();
        var places = files.Select(file => (File: file, Offset: File.ReadAllBytes(file.FullName).AsSpan().IndexOf(bytes)))
            .Where(place => place.Offset >= 0).ToList();
        // After a flush the record is compressed, and its plain bytes are at most old data in a recycled log segment.
        places.AddRange(files.Where(file => file.Extension == ".sst").Select(table => (table, (int)(table.Length / 2))));
        Assert.NotEmpty(places);
        places.ForEach(ChangeOneByte);
        var damaged = await Programs.Kv("dump", _cluster.DataOf(2));
        Assert.Equal(1, damaged.ExitCode);
        Assert.Contains(places, place => damaged.Errors.Contains(place.File.Name, StringComparison.Ordinal));

        places.ForEach(ChangeOneByte);
        await TheDataDirectoriesAreAlike();
    }

    /// <summary>A second call restores the file.</summary>
    private static void ChangeOneByte((FileInfo File, int Offset) place)
    {
        var content = File.ReadAllBytes(place.File.FullName);
        content[place.Offset] ^= 1;
        File.WriteAllBytes(place.File.FullName, content);
    }

    private async Task AFourthNodeJoins()
    {
        _fourth = _cluster.JoiningNode(4);
        _fourth.Start();
        await RingChanges.UntilStaged(_cluster.Api(1));
        await RingChanges.Commit(_cluster.Api(1));
        await _fourth.UntilReady();
        await RingChanges.UntilSettled(_cluster.Api(1));
    }

    /// <summary>The node's disk is lost too.</summary>
    private async Task TheSecondIsLostAndReplaced()
    {
        var lost = (await _cluster.Api(2).Get("status")).GetProperty("node_id").GetString();
        await _cluster.Kill(2);
        Directory.Delete(_cluster.DataOf(2), recursive: true);
        _fifth = _cluster.JoiningNode(5, $"kv-store.node.id = \"{NodeGroup.IdOf(5)}\"");
        _fifth.Start();
        await RingChanges.UntilStaged(_cluster.Api(1));
        await _cluster.Api(1).Post($"ring/replace?id={lost}&by={NodeGroup.IdOf(5)}");
        var plan = await RingChanges.Commit(_cluster.Api(1));
        Assert.False(plan.GetProperty("at_risk").GetBoolean());
        await _fifth.UntilReady();
        await RingChanges.UntilSettled(_cluster.Api(1));
    }
}
