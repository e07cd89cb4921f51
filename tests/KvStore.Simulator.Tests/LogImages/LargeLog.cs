using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.Node.Calls;
using KvStore.Simulator.Scenarios;
using KvStore.Simulator.Tables;
using KvStore.Simulator.Worlds;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Simulator.Tests.LogImages;

public enum LogContent
{
    Table,
    Journal,
}

/// <summary>Three whole nodes, on which one log holds enough items or events to be copied as an image.</summary>
internal sealed class LargeLog : IDisposable
{
    public const int RecordBytes = 8000;

    private static readonly BucketKey Slice = new(RegisterClients.Bucket, JournalKeys.Slice(0));

    private readonly LogContent _content;
    private int _records;

    public LargeLog(LogContent content, ulong seed = 1)
    {
        _content = content;
        World = new World(new SimulationOptions { Seed = seed, MaxSteps = 5_000_000 });
        Cluster = new SimulatedCluster(World, nodes: 3, "", Scenario.Named("strong")!.Buckets)
        {
            LogOptions = new LogOptions { MaxRetainedBytes = 500, MinImageBytes = 10 * RecordBytes },
            WrapFiles = (node, files) => new FaultyFileSystem(files) { Done = call => OnFileCall?.Invoke(node, call) },
        };
    }

    public World World { get; }

    public SimulatedCluster Cluster { get; }

    public PartitionId Partition { get; private set; }

    /// <summary>Called with a node's index after each call to its file system.</summary>
    public Action<int, FileCall>? OnFileCall { get; set; }

    public long Images => Cluster.ImagesReceived(ImageKind.Rows);

    private TableRequests Table => new(Cluster.Node(0)!.OpenTables(waitsForIndexes: true));

    public void Dispose() => World.Dispose();

    public async Task Start()
    {
        // A connection has the lower limit of its two machines, and none unless both have one.
        for (var node = 0; node < Cluster.Count; node++) Cluster.Machine(node).Bandwidth = 1 << 30;
        await Cluster.StartAll();
        await Cluster.Connected();
        var ring = Cluster.Ring(0)!;
        Partition = _content == LogContent.Journal
            ? ring.PartitionOf(Slice)
            : ring.PartitionOf(Positions.TokenOf((await Table.Create()).Id, null, "a"u8.ToArray()));
        await Write(5);
    }

    /// <summary>Stops the third node, and writes more than the others keep for it.</summary>
    public async Task LeaveThirdBehind()
    {
        await Start();
        await Cluster.Stop(2);
        await World.Delay(TimeSpan.FromSeconds(5));
        await Write(40);
    }

    /// <summary>Writes records that compress little, through the first node.</summary>
    public async Task Write(int records)
    {
        for (var i = 0; i < records; i++)
        {
            _records++;
            var bytes = Enumerable.Range(0, RecordBytes * 3 / 4).Select(_ => (byte)World.Random.Next(256)).ToArray();
            var text = Convert.ToBase64String(bytes);
            if (_content == LogContent.Table) await Table.Put(TableRequests.Key("a", _records) + $",'text':{{'S':'{text}'}}");
            else await Append(Encoding.ASCII.GetBytes(text));
        }
    }

    /// <summary>Waits until all primaries have equal rows, and checks that each counts all records.</summary>
    public async Task AssertEqualCopies()
    {
        await World.Delay(TimeSpan.FromSeconds(3));
        Assert.Empty(await LogCheck.Check(World, Cluster));
        foreach (var node in Primaries())
        {
            var disk = Cluster.Node(node)!.Disk;
            Assert.Equal(_records, disk.Rows.Items + disk.Rows.Events);
            Assert.Empty(disk.LogHealth.Problems);
        }
    }

    public IEnumerable<int> Primaries() =>
        Enumerable.Range(0, Cluster.Count)
            .Where(node => Cluster.Ring(0)!.PreferenceList(Partition, 3).IsPrimary(Cluster.Id(node)));

    public async Task Until(Func<bool> isDone)
    {
        while (!isDone()) await World.Delay(TimeSpan.FromMilliseconds(1));
    }

    private async Task Append(byte[] payload)
    {
        var write = new JournalWrite(Key.Of("a"), new(1, (ulong)_records), _records, _records, [new(_records, [], payload)]);
        var append = new AppendEvents(Slice, IndexesAll: false, [write]);
        var command = new ClientProtocol.RunCommand(
            new RequestId(1, (ulong)_records), Slice, append.Encode(), TimeSpan.FromSeconds(5));
        var done = await Cluster.Coordinator(0)!.Ask<ClientProtocol.CommandDone>(
            new InternalCommand(command), Timeout.InfiniteTimeSpan);
        Assert.Equal(RequestResult.Done, done.Result);
    }
}
