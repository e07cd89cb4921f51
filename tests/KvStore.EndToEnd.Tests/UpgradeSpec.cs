using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using KvStore.Core.Placement;
using KvStore.Releases;

namespace KvStore.EndToEnd;

/// <summary>Checks that current nodes work with the data, pending hints and backups of earlier releases.</summary>
[Trait("Part", "upgrades")]
public sealed partial class UpgradeSpec : IAsyncLifetime
{
    /// <summary>The bucket and the table in which release 0.3.0 left transactions open.</summary>
    private const string Transfers = "transfers";

    private RealCluster _cluster = null!;

    public static TheoryData<string> Releases => [.. StoredCluster.All.Select(stored => stored.Release)];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_cluster is not null) await _cluster.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task The_data_of_an_earlier_release_is_read_repaired_and_written(string release)
    {
        var stored = StoredCluster.Of(release);
        _cluster = await RealCluster.Of(stored);
        var nodes = Enumerable.Range(1, stored.Nodes).ToList();
        Assert.InRange(await _cluster.Api(1).Number("status", "level"), ClusterVersion.Lowest, ClusterVersion.Highest);
        await Waiting.Until(
            async () => !(await Ask(1, "DBSIZE")).Split(' ').Any(TransientErrors.IsNotDone),
            "the nodes have found each other");
        await RepliesAre(stored.Answers, through: 1);

        await RingChanges.UntilSettled(_cluster.Api(1));
        await Waiting.Until(
            async () => await _cluster.Api(1).Number("status", "level") == ClusterVersion.Highest, "the level has risen");
        await Waiting.Until(
            async () => !(await _cluster.Api(1).Get("status")).GetProperty("migrating").GetBoolean(), "the migration has ended");
        await Waiting.UntilHintsAreDelivered(nodes.Select(_cluster.Api));
        await Waiting.UntilTreesAreEqual(nodes.Select(_cluster.Api));
        foreach (var node in nodes.TakeLast(2)) await RepliesAre(stored.Answers, through: node);

        if (stored == StoredCluster.Third) await AccountsTablesAndTheJournalAreIntact(stored, through: 3);
        await ContextsAndVersionsThatClientsHoldAreGood(stored);
        await ThePrimariesHoldAlike(nodes);
    }

    [Theory]
    [InlineData("0.2.0")]
    [InlineData("0.3.0")]
    public async Task A_backup_of_an_earlier_release_is_verified_and_restored(string release)
    {
        var stored = StoredCluster.Of(release);
        _cluster = await RealCluster.UpWithSetting(
            nodes: 1, StoredCluster.PortOffset, [RealCluster.TestPartitions, .. stored.Variables]);
        var backup = Path.Combine(_cluster.Folder, "backup");
        stored.UnpackBackupTo(backup);

        foreach (var ended in (Ended[])[await Programs.Kv("verify", backup), await _cluster.Kv("restore", backup)])
            Assert.True(ended.ExitCode == 0, $"{ended}");

        // A restore writes the values again, so they have new contexts.
        static string Values(string reply) => reply.Split("\"context\"")[0];
        foreach (var (command, answer) in stored.Answers)
            Assert.Equal((command, Values(answer)), (command, Values(await Ask(1, command))));
        if (stored != StoredCluster.Third) return;

        Assert.Equal(0, (await _cluster.Kv("restore", backup, "--accounts", "--yes")).ExitCode);
        await AccountsTablesAndTheJournalAreIntact(stored, through: 1);
        await TransfersAreRestoredWithoutTheirLocks(stored);
    }

    private async Task AccountsTablesAndTheJournalAreIntact(StoredCluster stored, int through)
    {
        Assert.StartsWith(
            "OK\n\"round:2\"\n(error) NOPERM", await Ask(through, "AUTH shop password-of-shop\nGET string\nGET counter"),
            StringComparison.Ordinal);
        Assert.Contains("WRONGPASS", await Ask(through, "AUTH former password-of-former"), StringComparison.Ordinal);

        foreach (var (command, answer) in stored.TableAnswers)
        {
            async Task<bool> IsAsBefore() =>
                JsonNode.DeepEquals(JsonNode.Parse(answer), JsonNode.Parse(await AskTables(stored, through, command)));
            // A global index is only eventually consistent.
            if (command.Contains("\"global\"", StringComparison.Ordinal)) await Waiting.Until(IsAsBefore, command);
            else Assert.True(await IsAsBefore(), command);
        }

        var journal = new EarlierProgram(EarlierProgram.Third, "Journal");
        await journal.PrintsWhatItDid(_cluster.Contact(through));
        Assert.Equal(new Ended(0, "anna: event 6\nben: event 6", ""), await journal.Run(_cluster.Contact(through), "figs"));
    }

    /// <summary>The values of a pair may differ: a transaction that ran during a backup can be restored in part.</summary>
    private async Task TransfersAreRestoredWithoutTheirLocks(StoredCluster stored)
    {
        var names = stored.Transfers.SelectMany(transfer => (string[])[$"a:{transfer.Pair}", $"b:{transfer.Pair}"]).ToList();
        Assert.Equal($"OK\n(integer) {names.Count}", await Ask(1, $"KV.USE {Transfers}\nDEL {string.Join(' ', names)}"));
        var deletes = string.Join(',', names.Select(name => $$"""
            { "Delete": { "TableName": "{{Transfers}}", "Key": { "pk": { "S": "{{name}}" }, "sk": { "N": "0" } },
              "ConditionExpression": "attribute_exists(n)" } }
            """));
        Assert.Equal("{}", await AskTables(stored, 1, $$"""TransactWriteItems { "TransactItems": [{{deletes}}] }"""));
    }

    private async Task<string> AskTables(StoredCluster stored, int node, string command)
    {
        var words = command.Split(' ', 2);
        var asked = await Programs.Run("curl",
        [
            "-sS", "--aws-sigv4", "aws:amz:local:dynamodb", "--user", stored.AccessKey, "-d", words[1],
            "-H", $"X-Amz-Target: DynamoDB_20120810.{words[0]}", "-H", "Content-Type: application/x-amz-json-1.0",
            _cluster.DynamoDbEndpoint(node),
        ]);
        Assert.True(asked.ExitCode == 0, asked.Errors);
        return asked.Output;
    }

    private async Task RepliesAre(IEnumerable<(string Command, string Answer)> answers, int through)
    {
        foreach (var (command, answer) in answers) Assert.Equal((command, answer), (command, await Ask(through, command)));
    }

    /// <summary>Returns the output of redis-cli, without the details of which nodes replied and how fast.</summary>
    private async Task<string> Ask(int node, string command)
    {
        var asked = await Programs.Run("redis-cli", ["-p", $"{_cluster.RespPort(node)}", "--no-raw"], command);
        var lines = asked.Output.Split('\n').TakeWhile(line => !line.EndsWith("\"primaries\"", StringComparison.Ordinal));
        return string.Join('\n', lines.Where(line => !Duration().IsMatch(line)));
    }

    private async Task ContextsAndVersionsThatClientsHoldAreGood(StoredCluster stored)
    {
        var basket = stored.Answers.Single(read => read.Command == "KV.GET basket:2").Answer;
        await Ask(2, $"KV.PUT basket:2 paid CONTEXT {basket.Split('"')[^2]}");
        Assert.Equal("paid", await _cluster.Redis(3, "GET", "basket:2"));

        Assert.Contains("MISMATCH", await Ask(2, "KV.PUT door late VERSION 5 BUCKET locks"), StringComparison.Ordinal);
        Assert.Contains("(integer) 7", await Ask(2, "KV.PUT door next VERSION 6 BUCKET locks"), StringComparison.Ordinal);
    }

    private async Task ThePrimariesHoldAlike(List<int> nodes)
    {
        var primaries = await RingChanges.PrimariesOf(_cluster.Api(1));
        var ids = new Dictionary<int, string>();
        foreach (var node in nodes)
            ids[node] = (await _cluster.Api(node).Get("status")).GetProperty("node_id").GetString()!;
        Assert.Equal(ids.Values.Order(), primaries.SelectMany(partition => partition).Distinct().Order());

        await _cluster.Down();
        var dumps = new Dictionary<string, ILookup<int, string>>();
        foreach (var (node, id) in ids) dumps[id] = SettledKeys(await DataDumps.Of(_cluster.DataOf(node)));
        DataDumps.AssertAlike(DataDumps.WithoutReaped(dumps, primaries, IsExpired), primaries);
    }

    /// <summary>
    /// Omits transactions, whose recovery may still be running, and strong data, which has no clock and needs only a majority.
    /// The simulator's StoredClusterSpec checks both.
    /// </summary>
    private static ILookup<int, string> SettledKeys(ILookup<int, string> dump) => dump
        .SelectMany(lines => lines, (lines, line) => (Partition: lines.Key, Line: line))
        .Where(key => key.Line.Split('\t') is [_, not ("kv.transactions" or Transfers), _, not "", ..])
        .ToLookup(key => key.Partition, key => key.Line);

    /// <summary>The stored keys that have expired are named "passes".</summary>
    private static bool IsExpired(string line) => line.Contains("\tpasses:", StringComparison.Ordinal);

    [GeneratedRegex(@"^\([\d.]+s\)$")]
    private static partial Regex Duration();
}
