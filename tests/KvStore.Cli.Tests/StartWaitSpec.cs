using KvStore.Cli.LocalCluster;
using KvStore.Cli.Maintenance;
using KvStore.Core.Health;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli;

/// <summary>Tests how kv waits for a node that it has started, and what it tells of a start that went wrong.</summary>
public sealed class StartWaitSpec : IDisposable
{
    private static readonly TimeSpan Long = 100 * StartWait.Limit;

    private readonly string _log = Path.GetTempFileName();
    private readonly List<string> _reports = [];

    public void Dispose() => File.Delete(_log);

    [Fact]
    public void A_slow_node_is_awaited_for_as_long_as_it_takes_and_each_step_is_named_once()
    {
        Log(StartSteps.StillStarting + StartSteps.Admission);
        var wait = NewWait();
        Assert.False(wait.IsOver(Long, ""));
        Log(StartSteps.StillStarting + StartSteps.Data);

        Assert.False(wait.IsOver(2 * Long, ""));
        Assert.False(wait.IsOver(3 * Long, StartupCheck.Connecting));
        Assert.False(wait.IsOver(4 * Long, StartupCheck.Connecting));
        Assert.Equal(["is still starting: its process is loading", $"is still starting: {StartSteps.Data}"], _reports);
    }

    [Theory]
    [InlineData("")]
    [InlineData("The other nodes expect another address.")]
    public void A_wait_for_other_nodes_is_limited_from_its_beginning(string reason)
    {
        var wait = NewWait();
        Log(StartSteps.StillStarting + StartSteps.Admission);

        Assert.False(wait.IsOver(Long, reason));
        Assert.True(wait.IsOver(Long + StartWait.Limit, reason));
    }

    [Fact]
    public void A_disk_that_stays_full_ends_the_wait()
    {
        var wait = NewWait();
        Log(StartSteps.WaitsForSpace);
        Assert.False(wait.IsOver(StartWait.Limit, ""));
        Log(StartSteps.WaitsForSpace);
        Assert.True(wait.IsOver(2 * StartWait.Limit, ""));
    }

    [Fact]
    public void The_tail_of_a_log_keeps_the_error_of_this_start()
    {
        Log("[ERROR] of an earlier start");
        var log = StartLog.FromEndOf(_log);
        Log(["[ERROR] has gone back in time", .. Enumerable.Repeat("[INFO] noise", 50)]);

        Assert.StartsWith("[ERROR] has gone back in time\n[INFO] noise", log.Tail(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_tail_of_a_log_keeps_the_reason_of_a_refusal()
    {
        Log([.. Enumerable.Repeat("[ERROR] other", 5), "KvStore.Server: Replace it.", .. Enumerable.Repeat("[INFO] noise", 50)]);

        Assert.Contains("KvStore.Server: Replace it.", new StartLog(_log).Tail(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_last_words_of_a_node_count_until_it_has_started_again()
    {
        Log("KvStore.Server: Replace it.");
        Assert.Equal("Replace it.", new StartLog(_log).WhyStopped());
        Log([.. Enumerable.Repeat("banner", 7)]);
        Assert.Null(new StartLog(_log).WhyStopped());
    }

    [Fact]
    public void Status_names_the_smaller_part_of_a_split()
    {
        Assert.Null(StatusCommand.DescribeSplit([StatusOf("1")], id => id));
        var split = StatusCommand.DescribeSplit([StatusOf("3", "1", "2"), StatusOf("1", "3"), StatusOf("2", "3")], id => id);
        Assert.Contains("node 1 is not in the same one as node 3.", split, StringComparison.Ordinal);

        static NodeStatus StatusOf(string id, params string[] others) =>
            PartialResponse.Of<NodeStatus>(new { node_id = id, akka_split = others });
    }

    private StartWait NewWait() => new(StartLog.FromEndOf(_log), _reports.Add);

    private void Log(params string[] lines) => File.AppendAllLines(_log, lines);
}
