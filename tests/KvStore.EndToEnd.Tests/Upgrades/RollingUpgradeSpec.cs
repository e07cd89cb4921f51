using System.Diagnostics;
using System.Text.Json;
using KvStore.Core.Placement;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// Upgrades three nodes from release 0.5.0 to the current build under load, one at a time, each when kv upgrade --check allows
/// it.
/// </summary>
[Trait("Part", "upgrades")]
public sealed class RollingUpgradeSpec(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    /// <summary>The highest cluster version of release 0.5.0.</summary>
    private const int Released = ClusterVersion.V6;

    private NodeBuild _earlier = null!;
    private NodeGroup _group = null!;
    private UpgradeLoad? _load;

    public static TheoryData<string> Courses => TestLength.IsLong
        ? [nameof(Finished), nameof(CalledOff), nameof(Killed), nameof(Grown)]
        : [nameof(Brief)];

    private UpgradeLoad Load => _load!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_group is not null) await _group.DisposeAsync();
        if (_load is null) return;
        await _load.Transactions.DisposeAsync();
        await _load.Pipelines.DisposeAsync();
    }

    public void Dispose() => _load?.Dispose();

    [Theory]
    [MemberData(nameof(Courses))]
    public async Task No_request_fails_permanently_and_nothing_acknowledged_is_lost(string course)
    {
        _earlier = await NodeBuild.LastRelease();
        await Up(_earlier);
        await _group[1].Api.Put($"buckets/{UpgradeLoad.Strong}?policy=strong");
        await UntilReady(through: 1, Released);
        _load = new UpgradeLoad(_group, _earlier);
        await Load.Goes();
        Func<Task>[] courses = [Brief, Finished, CalledOff, Killed, Grown];
        await courses.Single(known => known.Method.Name == course)();
    }

    [Fact]
    public async Task The_web_UI_of_each_release_shows_the_nodes_of_the_other()
    {
        await Up(await NodeBuild.LastRelease());
        await Install(1, NodeBuild.Today);
        await Install(2, NodeBuild.Today);
        await _group.UntilConnected();
        var ended = await Programs.Run(
            "node", [Programs.NodeScript("page-upgrade.mjs"), SiteOf(1), $"{_group[2].Ports.Resp}", SiteOf(3)],
            timeout: TimeSpan.FromMinutes(5));
        Assert.True(ended.ExitCode == 0, $"{ended.Output}\n{ended.Errors}");

        string SiteOf(int node) => $"http://127.0.0.1:{_group[node].Ports.Http}";
    }

    /// <summary>Node 2 announces version 6, so only its ring shows that it is too old.</summary>
    [Fact]
    public async Task The_nodes_of_a_cluster_at_version_5_are_refused_and_told_what_to_do()
    {
        var earlier = await NodeBuild.LastRelease();
        await Up(earlier.HeldAt(Released - 1));
        await Install(2, earlier);
        await _group.UntilConnected();

        await Install(1, NodeBuild.Today);

        await UntilLogged(2, "Stop that node, and start it with the release of the upgraded nodes");
        await UntilLogged(3, "Stop the first, and start it with the release of the second");
        await Install(2, NodeBuild.Today);
        await Install(3, NodeBuild.Today);
        await UntilReady(through: 1, ClusterVersion.Highest);

        Task UntilLogged(int node, string text) => Waiting.Until(
            () => Task.FromResult(_group[node].Log.Contains(text, StringComparison.Ordinal)), $"node {node} logs: {text}");
    }

    private async Task Up(NodeBuild build) => _group = await NodeGroup.Up(
        nodes: 3, TestPorts.OffsetOf(nameof(RollingUpgradeSpec)), "kv-store.cluster.partitions = 64", build: build);

    /// <summary>Restarts a node with another build, and waits only until its listeners are open.</summary>
    private async Task Install(int node, NodeBuild build)
    {
        Assert.Equal(0, await _group[node].Stop());
        _group[node].Build = build;
        _group[node].Start();
        await _group[node].UntilHealth("live");
    }

    private async Task Brief()
    {
        await Change(1, NodeBuild.Today);
        await Change(2, NodeBuild.Today, kills: true);
        await Change(3, NodeBuild.Today, clusterVersion: ClusterVersion.Highest);
        await Load.StopAndCheck(_group[3], output);
        await _group[3].Stop();
        await IsRefused(_group[3], _earlier);
    }

    /// <summary>Includes a period in which all nodes are upgraded and a rollback is still possible.</summary>
    private async Task Finished()
    {
        await Change(1, NodeBuild.Today);
        await Change(2, NodeBuild.Today);
        await Change(3, NodeBuild.Today.HeldAt(Released));
        await Change(1, _earlier);
        await Change(1, NodeBuild.Today);
        await Change(3, NodeBuild.Today, clusterVersion: ClusterVersion.Highest);
        await _group[2].Stop();
        await IsRefused(_group[2], _earlier);
        await IsRefused(_group[2], NodeBuild.Today.HeldAt(Released));
        await Start(2, NodeBuild.Today, clusterVersion: ClusterVersion.Highest);
        await EndWithEqualCopies();
    }

    private async Task CalledOff()
    {
        await Change(1, NodeBuild.Today);
        await Change(2, NodeBuild.Today);
        await _group[2].Api.Put("buckets/meanwhile?policy=lww");
        await UntilReady(through: 3, Released);
        await Change(2, _earlier);
        await Change(1, _earlier);
        await FirstVersionRequests.AtRedisPorts(_group.Nodes, first: 0, "meanwhile");
        await EndWithEqualCopies();
    }

    /// <summary>Each build starts on the data that the other left after a kill.</summary>
    private async Task Killed()
    {
        await Change(3, NodeBuild.Today, kills: true);
        await Change(1, _earlier, kills: true);
        await Change(2, NodeBuild.Today);
        await Change(3, _earlier, kills: true);
        await Change(3, NodeBuild.Today);
        await Change(1, NodeBuild.Today, clusterVersion: ClusterVersion.Highest, kills: true);
        await _group[3].Kill();
        await IsRefused(_group[3], _earlier);
        await Start(3, NodeBuild.Today, clusterVersion: ClusterVersion.Highest);
        await EndWithEqualCopies();
    }

    /// <summary>
    /// Handoff and anti-entropy run between the builds, and the earlier build opens data that it did not create.
    /// </summary>
    private async Task Grown()
    {
        await Change(2, NodeBuild.Today);
        _group.Join();
        await RingChanges.UntilStaged(_group[1].Api);
        await RingChanges.Commit(_group[1].Api);
        await UntilReady(through: 1, Released);
        await Change(4, _earlier);
        await EndWithEqualCopies();
    }

    /// <param name="clusterVersion">The cluster version afterwards; null if it does not rise.</param>
    private async Task Change(int node, NodeBuild build, int? clusterVersion = null, bool kills = false)
    {
        if (kills)
        {
            await _group[node].Kill();
            var (exitCode, verdict) = await Check(through: node % 3 + 1, seconds: 0);
            Assert.Equal(1, exitCode);
            Assert.Contains(
                verdict.GetProperty("obstacles").EnumerateArray(),
                obstacle => obstacle.GetProperty("kind").GetString() == "down");
        }
        else Assert.Equal(0, await _group[node].Stop());
        await Load.Goes();
        await Start(node, build, clusterVersion ?? Released);
    }

    private async Task Start(int node, NodeBuild build, int clusterVersion)
    {
        var taken = Stopwatch.StartNew();
        _group[node].Build = build;
        await _group.Restart(node);
        await UntilReady(through: node, clusterVersion);
        output.WriteLine(
            $"node {node} runs {build.Name}, ready at cluster version {clusterVersion} after "
            + $"{taken.Elapsed.TotalSeconds:0.0} s: {Load.Report()}");
        await Load.Goes();
        foreach (var bucket in (string[])["default", UpgradeLoad.Strong])
        {
            await FirstVersionRequests.AtRedisPorts(_group.Nodes, first: node, bucket);
            await FirstVersionRequests.WithETag(reader: _group[node % 3 + 1], writer: _group[node], bucket);
            await ChangeObjects(node, bucket);
        }
    }

    /// <summary>Each command goes to the next node, so that the builds work on each other's objects.</summary>
    private async Task ChangeObjects(int first, string bucket)
    {
        (string Command, string Reply)[] commands =
        [
            ("HSET h a 1", ":1"), ("HINCRBY h a 4", ":5"), ("RPUSH l a b", ":2"), ("LPOP l", "$a"), ("SADD s a b", ":2"),
            ("SREM s a", ":1"), ("ZADD z 2 a 1 b", ":2"), ("ZRANGE z 0 -1", "[$b, $a]"), ("HGETALL h", "[$a, $5]"),
            ("XADD x 1-1 a 1", "$1-1"), ("XLEN x", ":1"), ("DEL h l s z x", ":5"),
        ];
        foreach (var (index, (command, reply)) in commands.Index())
        {
            using var connection = await RespClient.Connect(_group.Nodes[(first + index) % _group.Nodes.Count].Ports.Resp);
            await connection.Ask("KV.USE", bucket);
            Assert.Equal((bucket, command, reply), (bucket, command, $"{await connection.Ask(command.Split(' '))}"));
        }
    }

    private async Task UntilReady(int through, int clusterVersion)
    {
        var (exitCode, verdict) = await Check(through, seconds: TestLength.Of(100, 300));
        Assert.True(exitCode == 0, $"{verdict}");
        Assert.Equal(
            (clusterVersion, clusterVersion < ClusterVersion.Highest),
            (verdict.GetProperty("level").GetInt32(), verdict.GetProperty("way_back").GetBoolean()));
        Assert.Equal(
            _group.Nodes.Select(node => (node.Build.Server != Programs.Server, node.Build.MaxLevel is not null)),
            verdict.GetProperty("nodes").EnumerateArray().Select(node =>
                (node.GetProperty("needs_update").GetBoolean(), node.GetProperty("held_at").ValueKind != JsonValueKind.Null)));
    }

    private async Task<(int ExitCode, JsonElement Verdict)> Check(int through, int seconds)
    {
        var check = await Programs.Kv(
            "upgrade", "--check", "--json", "--wait", $"{seconds}", "--node", $"127.0.0.1:{_group[through].Ports.Http}");
        return (check.ExitCode, JsonSerializer.Deserialize<JsonElement>(check.Output));
    }

    private static async Task IsRefused(RealNode node, NodeBuild build)
    {
        var before = await DataDumps.Of(node.Data);
        var logged = node.Log.Length;
        node.Build = build;
        node.Start();
        Assert.NotEqual(0, await node.Ended());
        var why = build.MaxLevel is { } held
            ? $"kv-store.node.max-cluster-version holds this node at version {held}"
            : $"The cluster version is {ClusterVersion.Highest}, and this release of KvStore supports version {Released}";
        Assert.True(node.Log[logged..].Contains(why, StringComparison.Ordinal), node.Log[logged..]);
        Assert.NotEqual(0, DataDumps.AssertAlike([before, await DataDumps.Of(node.Data)], replicas: 2));
    }

    private async Task EndWithEqualCopies()
    {
        await Load.StopAndCheck(_group[2], output);
        await Waiting.UntilHintsAreDelivered(_group.HttpApis);
        await Waiting.UntilTreesAreEqual(_group.HttpApis);
    }
}
