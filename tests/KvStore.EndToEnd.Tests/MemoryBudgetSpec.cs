using System.Globalization;

namespace KvStore.EndToEnd;

/// <summary>Clients send and request far more than a node's memory at once.</summary>
public sealed class MemoryBudgetSpec
{
    private const int Nodes = 3, Clients = 50, Depth = 8, BudgetMiB = 512;
    private static readonly string Value = new('x', 1_000_000), ValueReply = $"${Value.Length}\r\n{Value}\r\n";

    [Fact]
    public async Task Large_values_on_many_connections_keep_the_nodes_within_their_budget()
    {
        await using var cluster = await RealCluster.UpWithSetting(
            Nodes, TestPorts.OffsetOf(nameof(MemoryBudgetSpec)), $"KV_STORE__LIMITS__MEMORY_BYTES={BudgetMiB} MiB");
        var written = await OnEachClient(cluster, key => ["SET", key, Value]);
        var read = await OnEachClient(cluster, key => ["GET", key]);

        // An overloaded machine may exceed a timeout, but it must not lose a write that it has acknowledged.
        string[] allowed = ["+OK", "value", "$-1"];
        Assert.All(written.Concat(read), reply => Assert.True(allowed.Contains(reply) || TransientErrors.Includes(reply), reply));
        Assert.DoesNotContain(("+OK", "$-1"), written.Zip(read));
        Assert.Contains(("+OK", "value"), written.Zip(read));
        for (var node = 1; node <= Nodes; node++)
        {
            Assert.DoesNotContain("OutOfMemory", cluster.Log(node), StringComparison.Ordinal);
            Assert.InRange(PeakMiB(cluster.Pid(node)), 1, BudgetMiB);
        }
    }

    /// <summary>
    /// Sends a pipeline on each connection, and returns the first word of each reply, or "value". Each client has a thread,
    /// because the node disconnects one that stalls while it waits for the thread pool.
    /// </summary>
    private static async Task<List<string>> OnEachClient(RealCluster cluster, Func<string, string[]> commandOf)
    {
        var replies = await Task.WhenAll(Enumerable.Range(0, Clients).Select(number => Task.Factory.StartNew(
            () => Pipeline(number), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)))
            .WaitAsync(TimeSpan.FromMinutes(10));
        return [.. replies.SelectMany(own => own)];

        List<string> Pipeline(int number)
        {
            using var client = new RawRedis(cluster.RespPort(1));
            for (var i = 0; i < Depth; i++) client.Send(commandOf($"key-{number}-{i}"));
            return [.. Enumerable.Range(0, Depth).Select(_ => client.Receive())
                .Select(reply => reply == ValueReply ? "value" : reply[..reply.AsSpan().IndexOfAny(' ', '\r')])];
        }
    }

    private static long PeakMiB(int process) => long.Parse(
        File.ReadLines($"/proc/{process}/status").First(line => line.StartsWith("VmHWM", StringComparison.Ordinal))
            .Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1],
        CultureInfo.InvariantCulture) / 1024;
}
