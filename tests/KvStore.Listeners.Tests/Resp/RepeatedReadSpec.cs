using System.IO.Pipelines;
using System.Text;
using KvStore.Commands;
using KvStore.Listeners.Resp;
using KvStore.Node.Memory;

namespace KvStore.Listeners.Tests.Resp;

/// <summary>Tests replies that are larger than expected, while other clients hold all the node's memory.</summary>
public sealed class RepeatedReadSpec
{
    private static readonly string Value = new('v', 40_000);

    [Theory]
    [InlineData(true, false, 2)]
    [InlineData(true, true, 2)]
    [InlineData(false, false, 1)]
    public async Task A_read_is_repeated_once_there_is_memory_and_a_write_never(bool isRead, bool isBusy, int expectedRuns)
    {
        var (node, pipe, runs) = (new RequestMemory(1 << 20), new Pipe(), 0);
        var limits = new RespLimits { Memory = node };
        var command = RespCommandGroup.Server.Sync(
            "ONE", 1, isRead ? CommandFlags.Reads : CommandFlags.Removes, "",
            _ => ++runs == 1 && isBusy ? new RespReply.Error("BUSY", "no memory") : RespReply.OfText(Value));
        using RequestMemory.Share full = node.Open(), overdrawn = node.Open();
        full.Change(node.Limit);
        Assert.True(overdrawn.TryTake(node.Limit));
        using var memory = new ConnectionMemory(limits);
        using var metrics = new ListenerMetrics();
        var pipeline =
            new RespPipeline(TestAccounts.Table([command]), TestAccounts.Session(), pipe.Writer, limits, memory, metrics);

        await pipeline.Begin(new RespCommand("ONE", []), hasMoreInput: false, default);
        Assert.Equal(!isRead, node.Held - (2 * node.Limit) > Value.Length);
        pipeline.Complete();
        var writing = pipeline.WriteReplies(default);
        Assert.Equal((1, expectedRuns - 1), (runs, node.Waiting));
        overdrawn.Dispose();
        await writing.WaitAsync(HangGuard.Timeout);

        Assert.Equal($"${Value.Length}\r\n{Value}\r\n", Encoding.ASCII.GetString((await pipe.Reader.ReadAsync()).Buffer));
        Assert.Equal((expectedRuns, node.Limit), (runs, node.Held));
    }
}
