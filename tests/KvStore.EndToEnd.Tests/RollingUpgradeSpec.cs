using System.Diagnostics;
using System.Text.Json;
using KvStore.Core.Placement;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// Three nodes change their build one after the other under load, each when kv upgrade --check allows it. The long form begins with real earlier
/// builds. The usual one has no time to build those, and begins with today's, held at level 1.
/// </summary>
public sealed class RollingUpgradeSpec(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private static readonly bool IsLong = TestLength.Of(0, 1) == 1;
    private NodeBuild _earlier = null!;
    private NodeGroup _group = null!;
    private UpgradeLoad? _load;

    public static TheoryData<string> Courses =>
        IsLong ? [nameof(Finished), nameof(CalledOff), nameof(Killed), nameof(Grown), nameof(ToTypes)] : [nameof(Brief)];

    private UpgradeLoad Load => _load!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_group is not null) await _group.DisposeAsync();
    }

    public void Dispose() => _load?.Dispose();

    [Theory]
    [MemberData(nameof(Courses))]
    public async Task No_request_fails_for_good_and_nothing_acknowledged_is_lost(string course)
    {
        (_earlier, var level) = course == nameof(ToTypes) ? (await NodeBuild.BeforeTypes(), 2) : (IsLong ? await NodeBuild.Earlier() : NodeBuild.Held, 1);
        _group = await NodeGroup.Up(nodes: 3, TestPorts.OffsetOf(nameof(RollingUpgradeSpec)), "kv-store.cluster.partitions = 64", build: _earlier);
        await _group[1].Door.Put($"buckets/{UpgradeLoad.Strong}?policy=strong");
        await UntilReady(through: 1, level);
        _load = new UpgradeLoad(_group, _earlier);
        await Load.Goes();
        Func<Task>[] courses = [Brief, Finished, CalledOff, Killed, Grown, ToTypes];
        await courses.Single(known => known.Method.Name == course)();
    }

    private async Task Brief()
    {
        await Change(1, NodeBuild.Today);
        await Change(2, NodeBuild.Today, kills: true);
        await Change(3, NodeBuild.Today, level: RingLevel.Highest);
        await Load.StopAndCheck(_group[3], output);
        await _group[3].Stop();
        await IsRefused(_group[3], _earlier);
    }

    /// <summary>With a time in which all nodes are updated, and one can still go back.</summary>
    private async Task Finished()
    {
        await Change(1, NodeBuild.Today);
        await Change(2, NodeBuild.Today);
        await Change(3, NodeBuild.Held);
        await Change(1, _earlier);
        await Change(1, NodeBuild.Today);
        await Change(3, NodeBuild.Today, level: RingLevel.Highest);
        await _group[2].Stop();
        await IsRefused(_group[2], _earlier);
        await IsRefused(_group[2], NodeBuild.Held);
        await Start(2, NodeBuild.Today, level: RingLevel.Highest);
        await EndWithEqualCopies();
    }

    private async Task CalledOff()
    {
        await Change(1, NodeBuild.Today);
        await Change(2, NodeBuild.Today);
        await _group[2].Door.Put("buckets/meanwhile?policy=lww");
        await UntilReady(through: 3, level: 1);
        await Change(2, _earlier);
        await Change(1, _earlier);
        await FirstLevelRequests.AtRedisPorts(_group.Nodes, first: 0, "meanwhile");
        await EndWithEqualCopies();
    }

    /// <summary>Each build starts on what the other left without a stop in order.</summary>
    private async Task Killed()
    {
        await Change(3, NodeBuild.Today, kills: true);
        await Change(1, _earlier, kills: true);
        await Change(2, NodeBuild.Today);
        await Change(3, _earlier, kills: true);
        await Change(3, NodeBuild.Today);
        await Change(1, NodeBuild.Today, level: RingLevel.Highest, kills: true);
        await _group[3].Kill();
        await IsRefused(_group[3], _earlier);
        await Start(3, NodeBuild.Today, level: RingLevel.Highest);
        await EndWithEqualCopies();
    }

    /// <summary>Partitions move and are compared between the builds, and the earlier one opens data that it has not begun.</summary>
    private async Task Grown()
    {
        await Change(2, NodeBuild.Today);
        _group.Join();
        await RingChanges.UntilStaged(_group[1].Door);
        await RingChanges.Commit(_group[1].Door);
        await UntilReady(through: 1, level: 1);
        await Change(4, _earlier);
        await EndWithEqualCopies();
    }

    /// <summary>From level 2. Nothing of level 3 is offered or stored before the last node is updated, and counters go on through the rise.</summary>
    private async Task ToTypes()
    {
        foreach (var node in (int[])[1, 2])
        {
            await WhileCounting(node, () => Change(node, NodeBuild.Today, level: 2));
            Assert.All(await TryTypes(node), said => Assert.Matches("^-ERR .*all nodes have been updated", said));
        }
        Assert.DoesNotContain("total:", await Stored(1, level: 2), StringComparison.Ordinal);
        await WhileCounting(3, () => Change(3, NodeBuild.Today, level: RingLevel.Highest));
        Assert.Equal([":1", ":1", "+OK"], await TryTypes(3));
        Assert.Contains("total:", await Stored(1, level: RingLevel.Highest), StringComparison.Ordinal);
        await EndWithEqualCopies();
    }

    private async Task WhileCounting(int changing, Func<Task> change)
    {
        int[] ports = [.. _group.Nodes.Where(node => node != _group[changing]).Select(node => node.Ports.Resp)];
        CountingClients[] all = [new(ports, "default", $"count{changing}"), new(ports, UpgradeLoad.Strong, $"count{changing}")];
        await Task.WhenAll(all.Select(clients => clients.Go(20)));
        await change();
        await Task.WhenAll(all.Select(clients => clients.Go(20)));
        foreach (var (steps, errors) in await Task.WhenAll(all.Select(clients => clients.StopAndCheck())))
        {
            output.WriteLine($"INCR while node {changing} changed: {steps} done, {errors.Count} failed");
            Assert.All(errors, error => Assert.Matches("^(TRYAGAIN|UNKNOWN)", error));
        }
    }

    private async Task<string[]> TryTypes(int node)
    {
        using var redis = await RespClient.Connect(_group[node].Ports.Resp);
        var said = await redis.AskAll([["HSET", "hash", "f", "v"], ["KV.USE", UpgradeLoad.Strong], ["SADD", "set", "m"], ["SELECT", "3"]]);
        return [$"{said[0]}", $"{said[2]}", $"{said[3]}"];
    }

    /// <summary>What kv dump says of a node, which stops for it.</summary>
    private async Task<string> Stored(int node, int level)
    {
        Assert.Equal(0, await _group[node].Stop());
        var dump = await DataDumps.Of(_group[node].Data);
        await Start(node, NodeBuild.Today, level);
        return string.Join('\n', dump.SelectMany(lines => lines));
    }

    /// <param name="level">The cluster's, afterwards.</param>
    private async Task Change(int node, NodeBuild build, int level = 1, bool kills = false)
    {
        if (kills)
        {
            await _group[node].Kill();
            var (exitCode, said) = await Check(through: node % 3 + 1, seconds: 0);
            Assert.Equal(1, exitCode);
            Assert.Contains(said.GetProperty("obstacles").EnumerateArray(), obstacle => obstacle.GetProperty("kind").GetString() == "down");
        }
        else Assert.Equal(0, await _group[node].Stop());
        await Load.Goes();
        await Start(node, build, level);
    }

    private async Task Start(int node, NodeBuild build, int level)
    {
        var taken = Stopwatch.StartNew();
        _group[node].Build = build;
        await _group.Restart(node);
        await UntilReady(through: node, level);
        output.WriteLine($"node {node} runs {build.Name}, ready at level {level} after {taken.Elapsed.TotalSeconds:0.0} s: {Load.Report()}");
        await Load.Goes();
        foreach (var bucket in (string[])["default", UpgradeLoad.Strong])
        {
            await FirstLevelRequests.AtRedisPorts(_group.Nodes, first: node, bucket);
            await FirstLevelRequests.WithETag(reader: _group[node % 3 + 1], writer: _group[node], bucket);
        }
    }

    private async Task UntilReady(int through, int level)
    {
        var (exitCode, said) = await Check(through, seconds: TestLength.Of(100, 300));
        Assert.True(exitCode == 0, $"{said}");
        Assert.Equal((level, level < RingLevel.Highest), (said.GetProperty("level").GetInt32(), said.GetProperty("way_back").GetBoolean()));
        Assert.Equal(
            _group.Nodes.Select(node => (node.Build.Server != Programs.Server, node.Build == NodeBuild.Held)),
            said.GetProperty("nodes").EnumerateArray()
                .Select(node => (node.GetProperty("needs_update").GetBoolean(), node.GetProperty("held_at").ValueKind != JsonValueKind.Null)));
    }

    private async Task<(int ExitCode, JsonElement Said)> Check(int through, int seconds)
    {
        var check = await Programs.Kv("upgrade", "--check", "--json", "--wait", $"{seconds}", "--node", $"127.0.0.1:{_group[through].Ports.Http}");
        return (check.ExitCode, JsonSerializer.Deserialize<JsonElement>(check.Output));
    }

    private static async Task IsRefused(RealNode node, NodeBuild build)
    {
        var (before, logged) = (await DataDumps.Of(node.Data), node.Log.Length);
        node.Build = build;
        node.Start();
        Assert.NotEqual(0, await node.Ended());
        var why = build == NodeBuild.Held ? "kv-store.node.max-level holds this node at level 1" : "this release of KvStore can do level 1 at most";
        Assert.True(node.Log[logged..].Contains($"The cluster is at level {RingLevel.Highest}, and {why}", StringComparison.Ordinal), node.Log[logged..]);
        Assert.NotEqual(0, DataDumps.AssertAlike([before, await DataDumps.Of(node.Data)], replicas: 2));
    }

    private async Task EndWithEqualCopies()
    {
        await Load.StopAndCheck(_group[2], output);
        await Waiting.UntilHintsAreDelivered(_group.Doors);
        await Waiting.UntilTreesAreEqual(_group.Doors);
    }
}
