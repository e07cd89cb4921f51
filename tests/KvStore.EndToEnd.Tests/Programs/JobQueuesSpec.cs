using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>
/// Job queues written for Redis keep working while the node that leads their queues is killed, and a new node joins in its place.
/// Their processes are connected to the other two nodes, so each library's promise for an intact connection to Redis applies.
/// </summary>
[Trait("Part", "programs")]
public sealed class JobQueuesSpec(ITestOutputHelper output)
{
    private static readonly int Jobs = TestLength.Of(100, 10_000);

    /// <summary>The libraries share one cluster. In the long form each has its own, so that none waits for the slowest.</summary>
    public static TheoryData<string> Libraries => TestLength.IsLong
        ? [.. QueueLibrary.All.Select(library => library.Name)]
        : [string.Join(' ', QueueLibrary.All.Select(library => library.Name))];

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task Every_job_is_done_while_the_leader_of_the_queue_is_killed_and_another_node_joins(string libraries)
    {
        await using var group = await NodeGroup.Up(nodes: 3, TestPorts.OffsetOf(nameof(JobQueuesSpec)));
        // All of Hangfire's keys have one tag, so its leader does not depend on the queue's name.
        var victim = await LeaderOf(group, QueueLibrary.Hangfire.KeyOf("any"));
        int[] survivors = [.. Enumerable.Range(1, 3).Where(node => node != victim)];
        List<JobQueue> queues = [];
        try
        {
            foreach (var library in QueueLibrary.All.Where(library => libraries.Split(' ').Contains(library.Name)))
            {
                var name = await QueueLedBy(group, victim, library);
                queues.Add(new JobQueue(library, name, [.. survivors.Select(node => group[node].Ports.Resp)]));
            }
            await UntilEachFinishes(queues, Jobs / 5);
            await group[victim].Kill();
            await UntilEachFinishes(queues, Jobs / 5);
            await Replace(group, victim, survivors[0]);
            output.WriteLine($"finished when the join ended: {string.Join(", ", queues.Select(queue => queue.Finished))}");
            await UntilEachFinishes(queues, Jobs / 10);
            foreach (var queue in queues) await queue.UntilFinished(Jobs);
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
    }

    private static Task UntilEachFinishes(List<JobQueue> queues, int moreJobs) =>
        Task.WhenAll(queues.Select(queue => queue.UntilFinished(queue.Finished + moreJobs)));

    private static async Task<int> LeaderOf(NodeGroup group, string key)
    {
        var located = await group[1].Api.Get($"locate?key={Uri.EscapeDataString(key)}");
        var id = located.GetProperty("nodes")[0].GetProperty("node_id").GetString();
        return Enumerable.Range(1, 3).Single(node => NodeGroup.IdOf(node) == id);
    }

    private static async Task<string> QueueLedBy(NodeGroup group, int node, QueueLibrary library)
    {
        var number = 0;
        while (await LeaderOf(group, library.KeyOf($"jobs{number}")) != node) number++;
        return $"jobs{number}";
    }

    /// <summary>A plain join would wait for the killed node to return, because that node has partitions to hand off.</summary>
    private static async Task Replace(NodeGroup group, int killed, int survivor)
    {
        var joining = group.Join(seed: survivor);
        var api = group[survivor].Api;
        await RingChanges.UntilStaged(api);
        var id = (await api.Get("ring")).GetProperty("newcomers")[0].GetProperty("node_id").GetString();
        await api.Post($"ring/replace?id={NodeGroup.IdOf(killed)}&by={id}");
        await RingChanges.Commit(api);
        await joining.UntilReady();
        await RingChanges.UntilSettled(api);
    }
}
