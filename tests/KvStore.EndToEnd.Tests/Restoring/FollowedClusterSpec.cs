using System.Text.Json;
using KvStore.Simulator.Restoring;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Restoring;

/// <summary>
/// Follows three loaded nodes into S3, destroys them, and restores into new clusters. A test prints a row for each target, and
/// fails only at its end. Only the long form limits times and failed requests, so it needs an otherwise idle machine.
/// </summary>
[Trait("Part", "operations")]
public sealed class FollowedClusterSpec(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    private const string Settings = "kv-store.listeners.dynamodb.enabled = on";

    private static readonly int Ports = TestPorts.OffsetOf(nameof(FollowedClusterSpec));

    /// <summary>A node corrects its clock only when it is off by more than this.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    private readonly List<string> _missed = [];
    private readonly List<(DateTimeOffset Time, string During)> _moments = [];
    private S3Server _storage = null!;
    private StorageRelay _relay = null!;
    private NodeGroup _cluster = null!;
    private PostingLoad _load = null!;
    private BackupFollower _follower = null!;

    private static DateTimeOffset Now => DateTimeOffset.UtcNow;

    private string[] KvArguments => [.. _storage.Variables(_relay.Port), "dotnet", Programs.Cli];

    public async Task InitializeAsync()
    {
        _storage = await S3Server.Start();
        _relay = new StorageRelay(_storage.Port);
        _cluster = await NodeGroup.Up(3, Ports, Settings);
        StartFollower();
        _load = new PostingLoad(_cluster);
        await _load.Start();
        await _follower.CatchUp();
    }

    [Fact]
    public async Task Each_moment_is_restored_whole_after_faults_of_the_follower_the_storage_and_the_nodes()
    {
        var began = Now;
        await Phase("kills of the follower", TestLength.Of(0, 2), () => WithoutFailures(KillFollower));
        await Phase("an outage of the storage", TestLength.Of(0, 2), () => WithoutFailures(LoseStorage));
        await Phase("kills and a wrong clock", TestLength.Of(1, 8), KillNodes);
        if (TestLength.IsLong) await Phase("a join with a wrong clock", 8, Join);
        var ended = Now;
        await Row("the follower catches up", _follower.CatchUp);
        await Destroy();

        await Row("no gap", async () =>
        {
            var listed = JsonSerializer.Deserialize<JsonElement>(await Kv("backup", _storage.Url, "--list", "--json"));
            output.WriteLine($"intervals: {listed.GetProperty("intervals")}");
            var only = Assert.Single(listed.GetProperty("intervals").EnumerateArray());
            Assert.InRange(began, only.GetProperty("from").GetDateTimeOffset(), ended);
            Assert.InRange(only.GetProperty("to").GetDateTimeOffset(), ended, Now);
        });
        foreach (var (time, during) in _moments)
        {
            await Row($"the cut at {time:mm:ss.fff}, during {during}", async () =>
                AssertMoment(await Restore("--at", $"{time:yyyy-MM-ddTHH:mm:ss.fff}Z"), time - Tolerance, time + Tolerance));
        }
        Assert.True(_missed.Count == 0, string.Join('\n', _missed));
    }

    /// <summary>The loss depends on the moment of the disaster, so the worst moment of half a minute is checked too.</summary>
    [Theory]
    [Trait("Run", "Long")]
    [InlineData(false, 10)]
    [InlineData(true, 15)]
    public async Task Only_seconds_are_lost_with_all_nodes_and_disks(bool isNodeFrozen, int maxSeconds)
    {
        await RunFor(10);
        if (isNodeFrozen) await _cluster[3].Pause();
        var end = Now.AddSeconds(28);
        var worst = 0.0;
        for (; Now < end; await RunFor(0.2)) worst = Math.Max(worst, (Now - await _follower.RestorableThrough()).TotalSeconds);
        var destroyed = Now;
        await Destroy();

        output.WriteLine($"the last restorable time was at most {worst:F1} s old");
        var books = await Restore();
        output.WriteLine($"{(destroyed - (_load.History.FirstMissingIn(books) ?? destroyed)).TotalSeconds:F1} s are lost");
        AssertMoment(books, destroyed.AddSeconds(-maxSeconds), Now);
        Assert.InRange(worst, 0, maxSeconds);
    }

    public async Task DisposeAsync()
    {
        Dispose();
        await _load.DisposeAsync();
    }

    /// <summary>Also runs after a failed start.</summary>
    public void Dispose()
    {
        _follower?.Dispose();
        _cluster?.Dispose();
        _relay?.Dispose();
        _storage?.Dispose();
    }

    /// <summary>Lets a fault last.</summary>
    private static async Task RunFor(double seconds)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(Math.Max(seconds, 0.01)));
        await timer.WaitForNextTickAsync();
    }

    private void StartFollower() => _follower = new BackupFollower(_cluster, _storage.Url, ["env", .. KvArguments]);

    /// <summary>Most kills hit a new follower in its first round, at ever later steps.</summary>
    private async Task KillFollower()
    {
        for (var kill = 0; kill < TestLength.Of(2, 50); kill++)
        {
            Assert.False(_follower.Process.HasExited, _follower.Process.Log);
            _follower.Dispose();
            StartFollower();
            await (kill % 8 == 1 ? _follower.CatchUp() : RunFor(0.5 + (0.04 * kill)));
        }
    }

    private async Task LoseStorage()
    {
        var end = Now.AddMinutes(TestLength.Of(0, 5));
        _relay.IsAway = true;
        await Waiting.Until(() => Task.FromResult(_relay.HasDropped && Now > end), "the outage has been noticed, and is over");
        _relay.IsAway = false;
        if (TestLength.IsLong) await _follower.CatchUp();
    }

    private async Task KillNodes()
    {
        await WrongClock.Set(_cluster[2], hours: 1);
        await Kill(2);
        await WrongClock.AssertOff(_cluster[2], hours: 1);
        if (TestLength.IsLong) await Kill(1);
    }

    private async Task Join()
    {
        var joiner = _cluster.JoiningNode(4, Settings);
        await WrongClock.Set(joiner, hours: -1);
        joiner.Start();
        await RingChanges.UntilStaged(_cluster.Api(1));
        await RingChanges.Commit(_cluster.Api(1));
        await joiner.UntilReady();
        await Kill(3);
        await RingChanges.UntilSettled(_cluster.Api(1));
        await WrongClock.AssertOff(joiner, hours: -1);
        await RunFor(6);
    }

    private async Task Kill(int node)
    {
        await _cluster[node].Kill();
        await Task.WhenAll(_load.UntilAllSucceed(), RunFor(TestLength.Of(0, 6)));
        await _cluster.Restart(node);
        await Task.WhenAll(_load.UntilAllSucceed(), RunFor(TestLength.Of(0, 6)));
    }

    /// <summary>Kills the follower and the nodes under load, and deletes their disks.</summary>
    private async Task Destroy()
    {
        _follower.Dispose();
        output.WriteLine(string.Join('\n', _follower.Process.Log.Split('\n').Distinct().TakeLast(30)));
        await _cluster.DisposeAsync();
        await _load.Stop();
    }

    private async Task<string> Kv(params string[] arguments) =>
        (await Programs.Run("env", [.. KvArguments, .. arguments])).EnsureSuccess($"kv {arguments[0]}");

    private async Task<RestoredBooks> Restore(params string[] options)
    {
        await using var target = await NodeGroup.Up(1, Ports, $"{Settings}\nkv-store.cluster.partitions = 64");
        await Kv(["restore", _storage.Url, "--node", $"127.0.0.1:{target.HttpPort(1)}", .. options]);
        return await PostingLoad.Read(target);
    }

    private void AssertMoment(RestoredBooks books, DateTimeOffset earliest, DateTimeOffset latest)
    {
        var violations = _load.History.Check(books, earliest, latest).ToList();
        output.WriteLine($"{books.Fields.Count} entries; first missing write: {_load.History.FirstMissingIn(books):mm:ss.fff}");
        Assert.True(violations.Count == 0, $"{violations.Count} violations:\n{string.Join('\n', violations.Take(5))}");
        Assert.NotNull(books.Projection);
    }

    private async Task WithoutFailures(Func<Task> fault)
    {
        var began = Now;
        var requests = _load.Requests;
        _load.Failures.Clear();
        await fault();
        var rate = (_load.Requests - requests) / (Now - began).TotalSeconds;
        output.WriteLine($"{rate:F0} requests/s, {_load.Failures.Count} failed");
        Assert.True(!TestLength.IsLong || _load.Failures.IsEmpty, string.Join('\n', _load.Failures.Take(5)));
    }

    /// <summary>Runs faults, and chooses evenly spaced moments of them to restore.</summary>
    private async Task Phase(string name, int moments, Func<Task> faults)
    {
        var began = Now;
        await Row(name, faults);
        for (var i = 1; i <= moments; i++) _moments.Add((began + ((Now - began) * (i - 0.1) / moments), name));
    }

    private async Task Row(string name, Func<Task> check)
    {
        var began = Now;
        var failure = await Record.ExceptionAsync(check);
        output.WriteLine($"{(failure is null ? "met" : "MISSED")}: {name} ({began:mm:ss} to {Now:mm:ss})");
        if (failure is not null) _missed.Add($"{name}: {failure.Message}");
    }
}
