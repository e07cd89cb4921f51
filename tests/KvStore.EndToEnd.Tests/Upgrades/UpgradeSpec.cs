using System.Globalization;
using System.Text.Json.Nodes;
using KvStore.Core.Placement;
using KvStore.Releases;

namespace KvStore.EndToEnd;

/// <summary>Checks that current nodes work with the data, pending hints and backups of earlier releases.</summary>
[Trait("Part", "upgrades")]
public sealed class UpgradeSpec : IAsyncLifetime
{
    /// <summary>The bucket and the table in which releases 0.3.0 and later left transactions open.</summary>
    private const string Transfers = "transfers";

    private RealCluster _cluster = null!;

    /// <summary>The sloppy cluster has only open transactions, which the simulator's StoredClusterSpec checks.</summary>
    public static TheoryData<string> Releases =>
        [.. StoredCluster.All.Where(stored => stored != StoredCluster.Sloppy).Select(stored => stored.Release)];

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
        await Waiting.UntilHintsAreDelivered(nodes.Select(_cluster.Api));
        await Waiting.UntilTreesAreEqual(nodes.Select(_cluster.Api));
        foreach (var node in nodes.TakeLast(2)) await RepliesAre(stored.Answers, through: node);

        if (stored.HasAccounts) await AccountsAndTablesAreIntact(stored, through: 3);
        if (stored == StoredCluster.Third) await TheJournalIsIntact(through: 3);
        if (stored == StoredCluster.Fifth) await TypedValuesAreIntact(through: 3);
        await ContextsAndVersionsThatClientsHoldAreGood(stored);
        await ThePrimariesHoldAlike(nodes);
    }

    [Fact]
    public async Task Kv_upgrade_converts_the_directories_of_all_members_and_of_no_fewer()
    {
        var stored = StoredCluster.Of("0.2.0");
        _cluster = await ProcessCluster.Started(new RealCluster(stored.Nodes, StoredCluster.PortOffset), async cluster =>
        {
            stored.UnpackTo(cluster.Folder);
            var refused = await Programs.Kv("upgrade", cluster.DataOf(1), cluster.DataOf(2));
            Assert.Equal(1, refused.ExitCode);
            Assert.Contains("these members are missing", refused.Errors, StringComparison.Ordinal);

            var converted = await Programs.Kv("upgrade", cluster.DataOf(1), cluster.DataOf(2), cluster.DataOf(3));
            converted.EnsureSuccess("kv upgrade");
            Assert.Equal(3, converted.Output.Split('\n').Count(line => line.EndsWith("\t3\t6", StringComparison.Ordinal)));
            await cluster.Up();
        });
        Assert.Contains("is in use", (await Programs.Kv("upgrade", _cluster.DataOf(1))).Errors, StringComparison.Ordinal);
        await RepliesAre(stored.Answers.Where(read => read.Command.Contains("locks", StringComparison.Ordinal)), through: 3);
    }

    [Theory]
    [InlineData("0.2.0")]
    [InlineData("0.3.0")]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    [InlineData("0.5.0, moving")]
    [InlineData("0.5.0, joining")]
    public async Task A_backup_of_an_earlier_release_is_verified_and_restored(string release)
    {
        var stored = StoredCluster.Of(release);
        _cluster = await RealCluster.UpWithSetting(
            nodes: 1, StoredCluster.PortOffset, [RealCluster.TestPartitions, .. stored.Variables]);
        var backup = Path.Combine(_cluster.Folder, "backup");
        stored.UnpackBackupTo(backup);

        (await Programs.Kv("verify", backup)).EnsureSuccess("kv verify");
        (await _cluster.Kv("restore", backup, "--with-caches")).EnsureRestored(stored, "kv restore");

        await ValuesAre(stored.Answers);
        if (!stored.HasAccounts) return;

        await AccountsAndTablesAreIntact(stored, through: 1);
        if (stored == StoredCluster.Third) await TheJournalIsIntact(through: 1);
        if (stored == StoredCluster.Fifth) await TypedValuesAreIntact(through: 1);
        if (stored.HasSites) await TransactionsAreRestoredWhole(stored);
        await TransfersAreRestoredWithoutTheirLocks(stored);
    }

    [Theory]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    [InlineData("0.5.0, moving")]
    [InlineData("0.5.0, joining")]
    public async Task A_new_cluster_starts_from_a_backup_of_an_earlier_release(string release)
    {
        var stored = StoredCluster.Of(release);
        _cluster = await RealCluster.RestoredFrom(stored, stored.UnpackBackupTo);
        await RingChanges.UntilSettled(_cluster.Api(1));
        await ValuesAre(stored.Answers);
    }

    [Fact]
    public async Task A_new_cluster_starts_from_a_bulk_import_of_an_earlier_release()
    {
        _cluster = await RealCluster.RestoredFrom(StoredCluster.Moving, StoredCluster.Moving.UnpackImportTo);
        Assert.Equal("(integer) 803\n(integer) 16388\n(integer) 1500", await Ask(1, "DBSIZE\nSTRLEN {large}:160\nHLEN hash"));
        await ValuesAre(StoredCluster.Moving.Answers.Where(read => read.Command.Contains("latest", StringComparison.Ordinal)));
    }

    /// <summary>A restored cluster issues contexts of its own.</summary>
    private async Task ValuesAre(IEnumerable<(string Command, string Answer)> answers)
    {
        static string Values(string reply) => reply.Split("\"context\"")[0];
        foreach (var (command, answer) in answers)
            Assert.Equal((command, Values(answer)), (command, Values(await Ask(1, command))));
    }

    private Task TypedValuesAreIntact(int through) =>
        new EarlierProgram("Carts").PrintsWhatItDid(_cluster.Contact(through), "use");

    private async Task AccountsAndTablesAreIntact(StoredCluster stored, int through)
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
    }

    private async Task TheJournalIsIntact(int through)
    {
        var journal = new EarlierProgram("Journal");
        await journal.PrintsWhatItDid(_cluster.Contact(through));
        Assert.Equal(new Ended(0, "anna: event 6\nben: event 6", ""), await journal.Run(_cluster.Contact(through), "figs"));
    }

    /// <summary>From 0.4.0, a backup is one moment of the cluster. Each pair had one transaction before it began.</summary>
    private async Task TransactionsAreRestoredWhole(StoredCluster stored)
    {
        using var client = await RespClient.Connect(_cluster.RespPort(1));
        foreach (var bucket in (string[])[Transfers, "ledger"])
        {
            Assert.Null((await client.Ask("KV.USE", bucket)).Error);
            foreach (var (pair, _, _) in stored.Transfers)
            {
                var values = (await client.Ask("MGET", $"a:{pair}", $"b:{pair}")).Items;
                Assert.NotNull(values[0].Text);
                Assert.Equal((bucket, pair, values[0].Text), (bucket, pair, values[1].Text));
            }
        }
    }

    /// <summary>Before 0.4.0, a transaction that ran during a backup can be restored in part, so a pair may differ.</summary>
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

    private Task<string> Ask(int node, string command) => StoredReplies.Ask(_cluster, node, command);

    private async Task ContextsAndVersionsThatClientsHoldAreGood(StoredCluster stored)
    {
        var basket = stored.Answers.Single(read => read.Command == "KV.GET basket:2").Answer;
        await Ask(2, $"KV.PUT basket:2 paid CONTEXT {basket.Split('"')[^2]}");
        Assert.Equal("paid", await _cluster.Redis(3, "GET", "basket:2"));

        var door = stored.Answers.Single(read => read.Command == "KV.GET door BUCKET locks").Answer;
        var version = long.Parse(door.Split(' ')[^1], CultureInfo.InvariantCulture);
        var late = await Ask(2, $"KV.PUT door late VERSION {version - 1} BUCKET locks");
        Assert.Contains("MISMATCH", late, StringComparison.Ordinal);
        var next = await Ask(2, $"KV.PUT door next VERSION {version} BUCKET locks");
        Assert.Contains($"(integer) {version + 1}", next, StringComparison.Ordinal);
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
}
