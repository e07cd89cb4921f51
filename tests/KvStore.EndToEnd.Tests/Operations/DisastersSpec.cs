using System.Text.RegularExpressions;

namespace KvStore.EndToEnd;

/// <summary>
/// The procedures of docs/operations/disaster-recovery.md, with every kind of data. <see cref="InterruptedJoinSpec"/> runs the
/// one for a ring change.
/// </summary>
[Trait("Part", "operations")]
public sealed partial class DisastersSpec : IDisposable
{
    private const int Records = 24, FlippedBytes = 20;

    private static readonly int Ports = TestPorts.OffsetOf(nameof(DisastersSpec));

    private readonly string _backup = Directory.CreateTempSubdirectory("kv-rescue").FullName;

    public void Dispose() => Directory.Delete(_backup, recursive: true);

    [Fact]
    public async Task Each_node_in_turn_heals_twenty_flipped_bytes_under_load_and_no_reply_is_wrong()
    {
        const int stored = 4 * Records;
        await using var cluster = await RealCluster.Up(3, Ports);
        await using var data = await Fill(cluster, stored);
        var load = new LoadLoop(1) { Rate = 20 };
        var written = stored;
        data.Nodes = 3;
        load.Start(async turns =>
        {
            while (await turns.NextAsync())
            {
                await data.Write(written++, 1);
                await data.Check(7 * written % stored, 1);
            }
        });
        try
        {
            for (var node = 1; node <= 3; node++)
            {
                var place = $"127.0.0.1:{cluster.HttpPort(node)}";
                (await Programs.Kv("compact", "--this-node", "--node", place)).EnsureSuccess("kv compact");
                Flip(cluster.DataOf(node), new Random(node));
                await data.Check(0, stored);
                (await Programs.Kv("repair", "--wait", "--node", place)).EnsureSuccess("kv repair");
                await UntilSafe(cluster, node);
                Assert.Contains("damaged", cluster.Log(node), StringComparison.OrdinalIgnoreCase);
                Assert.Matches(@"(?m)^kv_data_repairs_total\S* [1-9]", await NodeMetrics.Current(cluster.HttpPort(node)));
            }
        }
        finally
        {
            await load.Stop();
        }
        await data.Check(0, written);
        await cluster.Down();
        for (var node = 1; node <= 3; node++) (await Programs.Kv("verify", cluster.DataOf(node))).EnsureSuccess("kv verify");
    }

    [Fact]
    public async Task One_survivor_of_three_is_backed_up_and_recovered_and_its_backup_fills_a_new_cluster()
    {
        await using (var cluster = await RealCluster.Up(3, Ports))
        {
            await using var data = await Fill(cluster, Records);
            await Kv(cluster, "repair", "--wait");
            await Task.WhenAll(cluster.Kill(2), cluster.Kill(3));
            await Waiting.Until(
                async () => (await cluster.Kv("status")).Errors.Contains("run kv recover", StringComparison.Ordinal),
                "kv status names the remedy");
            Assert.Matches(@"(?m)^kv_data_risk\S* 2\b", await NodeMetrics.Current(cluster.HttpPort(1)));
            await Kv(cluster, "backup", _backup, "--accept-risk");
            await cluster.Down();

            var refused = await cluster.KvTyped("", "recover", "--lost", "2", "3");
            Assert.Contains("Add --accept-risk", refused.Errors, StringComparison.Ordinal);
            var said = await Confirm(typed => cluster.KvTyped(typed, "recover", "--lost", "2", "3", "--accept-risk"));
            Assert.Contains("may be missing in: journal, locks", said, StringComparison.Ordinal);
            await Kv(cluster, "up", "--detach");
            await data.Write(Records, Records);
            await Change(cluster, "join");

            Assert.Equal("1", await cluster.Redis(1, "DEL", "k0"));
            await Kv(cluster, "restore", _backup, "--bucket", "default", "--yes", "--accept-risk");
            await data.Check(0, 2 * Records);
        }
        await using var fresh = await RealCluster.Up(1, Ports);
        await Kv(fresh, "restore", _backup, "--accept-risk");
        await fresh.Kill(1);
        await fresh.Up();
        await using var restored = await EveryKindOfData.Open(fresh);
        await restored.Check(0, Records);
    }

    [Fact]
    public async Task Two_lost_nodes_of_five_are_removed_although_they_were_a_majority_of_some_logs_and_a_third_is_replaced()
    {
        await using var cluster = await RealCluster.Up(5, Ports);
        await using var data = await Fill(cluster, Records);
        await Kv(cluster, "repair", "--wait");
        await Task.WhenAll(cluster.Kill(4), cluster.Kill(5));

        await Kv(cluster, "remove", "4");
        Assert.Contains("best surviving copy", await Kv(cluster, "remove", "5", "--accept-risk"), StringComparison.Ordinal);
        await Kv(cluster, "transfers", "--watch");
        await UntilSafe(cluster, 1);
        await data.Write(Records, Records);

        await cluster.Kill(3);
        await Change(cluster, "replace", "3");
        await UntilSafe(cluster, 1);
        await data.Check(0, 2 * Records);
    }

    [Fact]
    public async Task An_embedded_cluster_is_recovered_from_the_data_directory_of_one_application()
    {
        await using var bank = new BankCluster(Ports);
        for (var node = 1; node <= 3; node++) bank.Start(node);
        for (var node = 1; node <= 3; node++) await bank.UntilHealthy(node);
        await Deposit("before");
        await UntilProjected(deposits: 1);
        (await Programs.Kv("repair", "--wait", "--node", bank.StoreOf(1))).EnsureSuccess("kv repair");
        var lost = await Task.WhenAll(
            Enumerable.Range(2, 2).Select(async node => $"{(await bank.Api(node).Get("status")).GetProperty("node_id")}"));
        await bank[1].Stop();
        await Task.WhenAll(bank[2].Kill(), bank[3].Kill());

        string[] recover = ["recover", "--directory", bank.DataOf(1)];
        Assert.Contains(lost[0], (await Programs.Kv(recover)).Errors, StringComparison.Ordinal);
        await Confirm(typed => Programs.Kv(typed, [.. recover, "--accept-risk", "--lost", .. lost]));
        bank.Start(1, $"--seeds={bank.Contact(1)}");
        await Deposit("after");

        Assert.Equal(2, (await bank.Get(1, "accounts/a/deposits")).GetArrayLength());
        await UntilProjected(deposits: 2);
        Assert.Contains("has rewound", $"{await bank.Get(1, "totals/status")}", StringComparison.Ordinal);
        bank.Network.AdmitsClients = true;
        (await Programs.Kv("delete", "$projection/defect", "--bucket", "projection-totals", "--node", bank.StoreOf(1)))
            .EnsureSuccess("kv delete");
        await bank.UntilHealthy(1);

        Task UntilProjected(int deposits) => Waiting.Until(
            async () => (await bank.Get(1, "totals")).GetProperty("deposits").GetInt64() == deposits, "the projection continues");

        Task Deposit(string id) => Waiting.Until(
            async () => await bank.Ask(HttpMethod.Put, 1, $"accounts/a/deposits/{id}?amount=1") is not null, "a deposit");
    }

    private static async Task<EveryKindOfData> Fill(RealCluster cluster, int records)
    {
        var data = await EveryKindOfData.Open(cluster);
        await data.Create();
        for (var first = 0; first < records; first += Records) await data.Write(first, Records);
        return data;
    }

    /// <summary>Runs a command that must succeed, and returns its remarks.</summary>
    private static async Task<string> Kv(RealCluster cluster, params string[] arguments)
    {
        var ended = await cluster.Kv(arguments);
        ended.EnsureSuccess($"kv {arguments[0]}");
        return ended.Errors;
    }

    private static async Task Change(RealCluster cluster, params string[] change)
    {
        await Kv(cluster, change);
        await Kv(cluster, "plan");
        await Kv(cluster, "commit", "--wait");
    }

    /// <summary>Runs a command to learn its confirmation, and again with it. Returns what it has said before.</summary>
    private static async Task<string> Confirm(Func<string, Task<Ended>> run)
    {
        var asked = (await run("no\n")).Errors;
        (await run(Confirmation().Match(asked).Groups[1].Value + "\n")).EnsureSuccess("kv recover");
        return asked;
    }

    private static Task UntilSafe(RealCluster cluster, int node) => Waiting.Until(
        async () => (await cluster.Api(node).Get("status")).GetProperty("safety").GetString() == "safe", "the data is safe");

    /// <summary>Damages the largest table of a running node.</summary>
    private static void Flip(string data, Random random)
    {
        var table = new DirectoryInfo(data).GetFiles("*.sst").MaxBy(file => file.Length)!;
        using var stream = table.Open(FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        for (var i = 0; i < FlippedBytes; i++)
        {
            stream.Position = random.NextInt64(table.Length);
            var value = stream.ReadByte();
            stream.Position--;
            stream.WriteByte((byte)(value ^ 0xFF));
        }
    }

    [GeneratedRegex("type: (.*)")]
    private static partial Regex Confirmation();
}
