using System.Diagnostics;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>Runs examples/Bank, with no settings but its own.</summary>
[Trait("Part", "programs")]
public sealed class BankSpec(ITestOutputHelper output)
{
    private static readonly int Ports = TestPorts.OffsetOf(nameof(BankSpec));

    private readonly Stopwatch _time = Stopwatch.StartNew();

    [Fact]
    public async Task No_confirmed_event_is_lost_and_the_projection_is_exact_after_a_kill_a_freeze_and_a_network_partition()
    {
        using var bank = new BankCluster(Ports);
        await Start(bank);
        await using var load = new BankLoad(bank);
        await load.UntilAllProgress();

        // Node 1 is the oldest, so it runs the projection and the shard coordinator.
        await bank[1].Kill();
        await load.UntilAllProgress();
        await Restart(bank, 1, "killed");

        // The coordinator has moved to the node that joined second.
        var (frozen, cutOff) = bank.HasRunCoordinator(2) ? (2, 3) : (3, 2);
        await bank[frozen].Pause();
        await load.UntilAllProgress();
        // Deposits need not wait for the resolver, because the frozen node may host no account yet.
        await Waiting.Until(() => Task.FromResult(bank.HasRemoved(frozen)), "the resolver removes the frozen node");
        await bank[frozen].Resume();
        // The resumed node still has a coordinator, and this makes it try to allocate a shard.
        await bank.Ask(HttpMethod.Get, frozen, "accounts/unused");
        await Restart(bank, frozen, "frozen");

        bank.Network.Split([cutOff], [1, frozen]);
        await load.UntilAllProgress();
        await Waiting.Until(() => Task.FromResult(bank.HasExited(cutOff)), "the resolver ends the minority");
        bank.Network.Heal();
        await Restart(bank, cutOff, "cut off");

        await load.UntilAllProgress();
        await load.Finish();
        var events = await BankLoad.Verify(bank, 3, load.Confirmed);
        Assert.Equal(events, (await bank.Get(1, "totals")).GetProperty("offset").GetInt64());
        Say($"{events} events, {load.Confirmed.Sum(deposits => deposits.Length)} confirmed");
    }

    [Fact]
    [Trait("Run", "Long")]
    public async Task An_embedded_cluster_is_inspected_and_backed_up_under_load_and_its_journal_is_restored_into_another()
    {
        var backup = Directory.CreateTempSubdirectory("kv-test-bank-backup-");
        string[][] confirmed;
        using (var bank = new BankCluster(Ports))
        {
            await Start(bank);
            await using var load = new BankLoad(bank);
            await load.UntilAllProgress(deposits: 105);
            confirmed = load.Confirmed;
            await Succeeds(Programs.Kv("backup", backup.FullName, "--node", bank.StoreOf(2)));
            await Inspect(bank);
        }
        using (var bank = new BankCluster(Ports))
        {
            for (var node = 1; node <= 3; node++) bank.Start(node, "--KvStore:StoreOnly=true");
            // The application's own health check fails while its journal is closed.
            for (var node = 1; node <= 3; node++) await bank[node].UntilHealth("ready");
            await UntilAllAreUp(bank);
            // The projection is left out, and so is computed again.
            string[] restore = ["restore", backup.FullName, "--bucket", "journal", "--yes", "--node", bank.StoreOf(1)];
            Assert.Contains("also gets an event journal", await Succeeds(Programs.Kv(restore)), StringComparison.Ordinal);
            Assert.Contains("event journal, which is kept", await Succeeds(Programs.Kv(restore)), StringComparison.Ordinal);
            Assert.Contains("cannot be merged", (await Programs.Kv([.. restore, "--replace"])).Errors, StringComparison.Ordinal);
            await Task.WhenAll(Enumerable.Range(1, 3).Select(node => bank[node].Stop()));
            await Start(bank);
            Say($"{await BankLoad.Verify(bank, 1, confirmed)} events restored");
        }
        backup.Delete(recursive: true);
    }

    private static async Task<string> Succeeds(Task<Ended> command)
    {
        var ended = await command;
        Assert.True(ended.ExitCode == 0, ended.Errors + ended.Output);
        return ended.Output;
    }

    private static async Task Inspect(BankCluster bank)
    {
        Assert.Equal(4, (await Succeeds(Programs.Kv("status", "--node", bank.StoreOf(1)))).Split('\n').Length);
        bank.Network.AdmitsClients = true;
        var export = await Programs.Kv("export", "-", "--bucket", "journal", "--node", bank.StoreOf(1));
        Assert.Contains("has an event journal, which an export does not include", export.Errors, StringComparison.Ordinal);
        var totals = await Succeeds(
            Programs.Kv("console", $"127.0.0.1:{bank.ConsolePort(3)}", "kv", "get", "-k", "totals", "-b", "projection-totals"));
        Assert.StartsWith("{\"offset\":", totals, StringComparison.Ordinal);
    }

    /// <summary>Each split-brain resolver counts the members that are up in its own view.</summary>
    private static async Task UntilAllAreUp(BankCluster bank)
    {
        for (var node = 1; node <= 3; node++) await Waiting.UntilAkkaMembersAreUp(bank.ConsolePort(node), 3);
    }

    private async Task Start(BankCluster bank)
    {
        for (var node = 1; node <= 3; node++) bank.Start(node);
        for (var node = 1; node <= 3; node++) await bank.UntilHealthy(node);
        await UntilAllAreUp(bank);
        Say("started");
    }

    /// <summary>A downed member ends its process, and an orchestrator would start it again.</summary>
    private async Task Restart(BankCluster bank, int node, string fault)
    {
        Say($"recovered from node {node} {fault}");
        await Waiting.Until(() => Task.FromResult(bank.HasExited(node)), $"node {node} ends");
        bank.Start(node);
        await bank.UntilHealthy(node);
        await UntilAllAreUp(bank);
        Say($"node {node} is back");
    }

    private void Say(string what) => output.WriteLine($"{_time.Elapsed.TotalSeconds,4:0} s: {what}");
}
