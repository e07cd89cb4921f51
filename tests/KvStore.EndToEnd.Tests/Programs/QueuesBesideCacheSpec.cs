using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// Job queues run with the usual rules of an application in database 1, which inherits all but the size limit from the cache in
/// database 0.
/// </summary>
[Trait("Part", "programs")]
public sealed class QueuesBesideCacheSpec(ITestOutputHelper output)
{
    private const string User = "app", Password = "a-long-password-of-the-application";
    private const int ValueBytes = 16 << 10;

    private static readonly int Limit = TestLength.Of(2, 64) << 20;

    [Fact]
    public async Task Sidekiq_and_BullMQ_lose_no_job_without_dangerous_commands_beside_a_cache_that_overflows_ten_times()
    {
        await using var group = await NodeGroup.Up(nodes: 3, TestPorts.OffsetOf(nameof(QueuesBesideCacheSpec)));
        using var admin = await RespClient.Connect(group.RespPort(1));
        await group.Api(1).Put($"buckets/default?max_bytes={Limit}&when_full=evict");
        await Done(admin, "ACL", "SETUSER", User, "on", $">{Password}", "~*", "&*", "+@all", "-@dangerous", "+info");
        // Running jobs are always in recent use. A wrong eviction would take this idle one first.
        await Done(admin, "SELECT", "1");
        await Done(admin, "SET", "idle-job", new string('j', ValueBytes));
        using var cache = await RespClient.Connect(group.RespPort(3));
        await Done(cache, "AUTH", User, Password);

        string[] login = ["env", $"QUEUE_USER={User}", $"QUEUE_PASSWORD={Password}", "QUEUE_DB=1"];
        int[] ports = [group.RespPort(1), group.RespPort(2)];
        var queues = QueueLibrary.All.Where(library => library.Name is "Sidekiq" or "BullMQ")
            .Select(library => new JobQueue(library with { Command = [.. login, .. library.Command] }, "jobs", ports)).ToList();
        try
        {
            await Task.WhenAll(queues.Select(queue => queue.UntilFinished(1)));
            var clients = (await Done(admin, "CLIENT", "LIST")).Split('\n')
                .Select(line => line.Split(' ')).Where(fields => fields.Contains("db=1")).ToList();
            Assert.InRange(clients.Count, 5, int.MaxValue);
            Assert.Single(clients, fields => !fields.Contains($"user={User}"));
            await Overflow(cache);
            await Task.WhenAll(queues.Select(queue => queue.UntilFinished(queue.Finished + 20)));
            await Task.WhenAll(queues.Select(queue => queue.Verify()));
        }
        finally
        {
            foreach (var queue in queues)
            {
                output.WriteLine(queue.Report());
                await queue.DisposeAsync();
            }
        }
        Assert.Equal("1", await Done(admin, "EXISTS", "idle-job"));
        foreach (var port in ports)
        {
            using var node = await RespClient.Connect(port);
            Assert.DoesNotMatch("NOPERM|OOM", await Done(node, "INFO", "errorstats"));
        }
        Assert.Equal("NOPERM", (await cache.Ask("FLUSHALL")).Error);
    }

    private static async Task Overflow(RespClient cache)
    {
        var value = new string('v', ValueBytes);
        var capacity = Limit / ValueBytes;
        for (var page = 0; page < 10 * capacity; page++) await Done(cache, "SET", $"page:{page}", value);
        var keys = 0;
        await Waiting.Until(
            async () => (keys = int.Parse(await Done(cache, "DBSIZE"), provider: null)) <= capacity, "the cache is in its limit");
        Assert.NotEqual(0, keys);
    }

    /// <summary>Repeats a command after a stall, or while the writer is ahead of the eviction.</summary>
    private static async Task<string> Done(RespClient client, params string[] command)
    {
        var text = "";
        await Waiting.Until(
            async () =>
            {
                var reply = await client.Ask(command);
                Assert.True(reply.Error is null or "OOM" || TransientErrors.Includes(reply.Error), $"{command[0]}: {reply}");
                text = reply.Text ?? "";
                return reply.Error is null;
            },
            $"{command[0]} succeeds");
        return text;
    }
}
