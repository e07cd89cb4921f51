using System.Diagnostics;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// Takes a cluster under load through its life with only starts, stops and health checks. It shortens remove-after, unless
/// KV_TEST_REMOVE_AFTER=default, with which a run takes over an hour. Progress and logs are in artifacts/test-results.
/// </summary>
[Trait("Run", "Long")]
[Trait("Part", "faults")]
public sealed class OrchestratorSpec(ITestOutputHelper output)
{
    private static readonly TimeSpan? RemoveAfter =
        Environment.GetEnvironmentVariable("KV_TEST_REMOVE_AFTER") == "default" ? null : TimeSpan.FromSeconds(45);

    private static readonly TimeSpan Limit = Waiting.HangGuard + (RemoveAfter ?? TimeSpan.FromMinutes(30));
    private static readonly TimeSpan ReportEvery = TimeSpan.FromSeconds(15);

    private readonly Lock _lock = new();
    private string _results = "";

    [Fact]
    public Task Standalone_nodes_need_no_operator() => Run(isBank: false);

    [Fact]
    public Task The_bank_needs_no_operator() => Run(isBank: true);

    private async Task Run(bool isBank)
    {
        _results = Path.Combine(Programs.Root, "artifacts", "test-results", $"orchestrator-{(isBank ? "bank" : "standalone")}");
        if (Directory.Exists(_results)) Directory.Delete(_results, recursive: true);
        Directory.CreateDirectory(_results);
        await using var cluster = new Deployment(TestPorts.OffsetOf(nameof(OrchestratorSpec)), isBank, RemoveAfter);
        await using var load = new DeploymentLoad(cluster, isSteady: RemoveAfter is null, Report);

        Step("start three");
        await Start(cluster, 1, 2, 3);
        await load.Start();

        Step("grow to five");
        await Start(cluster, 4, 5);

        Step("wipe a disk");
        await cluster.Stop(3);
        Directory.Delete(cluster.DataOf(3), recursive: true);
        await Start(cluster, 3);

        foreach (var node in cluster.Wanted.OrderDescending())
        {
            Step($"redeploy {node}");
            await cluster.Stop(node);
            await Start(cluster, node);
        }

        Step("restart all at new addresses");
        load.IsOutageExpected = true;
        await Task.WhenAll(cluster.Wanted.Select(cluster.Stop));
        cluster.Subnet++;
        await Start(cluster, 1, 2, 3, 4, 5);
        load.IsOutageExpected = false;

        Step("lose a node for good");
        await Retire(cluster, () => cluster.Lose(2));

        Step("shrink to three");
        await Retire(cluster, () => cluster.Stop(5));

        Step("verify");
        await UntilEachHasAll(cluster, await load.Verify());
        Step("done");
        Assert.True(load.Failures < 0.001 * load.Requests, $"{load.Failures} of {load.Requests} requests failed");

        void Step(string name)
        {
            Report($"{name} ({load.Failures} of {load.Requests} requests have failed)");
            NodeLogs.SaveTo(_results);
        }
    }

    private Task Start(Deployment cluster, params int[] nodes)
    {
        Array.ForEach(nodes, cluster.Start);
        return Until(cluster, nodes, node => Unless(cluster.Ready(node)));
    }

    private async Task Retire(Deployment cluster, Func<Task> end)
    {
        await Until(cluster, cluster.Wanted, node => Unless(cluster.Safe(node)));
        await end();
        await Until(cluster, cluster.Wanted, async node => (await cluster.Safe(node)).IsSuccess ? "it misses no node" : null);
        await Until(cluster, cluster.Wanted, node => Unless(cluster.Safe(node)));
    }

    /// <summary>With three members, every key has three copies if each member has them all.</summary>
    private Task UntilEachHasAll(Deployment cluster, int count) => Until(cluster, cluster.Wanted, async node =>
    {
        var status = await cluster.Api(node).Get("status");
        var members = status.GetProperty("members");
        var own = status.GetProperty(cluster.IsBank ? "events" : "keys");
        return members.GetArrayLength() == 3 && $"{own}" == $"{count}"
            ? null
            : $"it has {own} of {count}, in a ring of {members.GetArrayLength()}";
    });

    private static async Task<string?> Unless(Task<Deployment.Response> check) =>
        await check is { IsSuccess: false } failed ? failed.Text : null;

    private async Task Until(Deployment cluster, int[] nodes, Func<int, Task<string?>> whyNot)
    {
        var waited = Stopwatch.StartNew();
        var reportAt = ReportEvery;
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        foreach (var node in nodes)
        {
            while (await whyNot(node) is { } reason)
            {
                Assert.True(cluster.Crashed() is [], $"These instances have exited: {string.Join(", ", cluster.Crashed())}");
                Assert.True(waited.Elapsed < Limit, $"Instance {node}: {reason}");
                if (waited.Elapsed > reportAt)
                {
                    reportAt += ReportEvery;
                    Report($"  waiting for {node}: {reason}");
                    NodeLogs.SaveTo(_results);
                }
                await pace.WaitForNextTickAsync();
            }
        }
    }

    private void Report(string text)
    {
        var line = $"{DateTime.UtcNow:HH:mm:ss.f} {text}";
        output.WriteLine(line);
        lock (_lock) File.AppendAllLines(Path.Combine(_results, "progress"), [line]);
    }
}
