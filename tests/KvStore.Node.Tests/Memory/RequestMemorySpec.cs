using KvStore.Node.Memory;

namespace KvStore.Node.Tests.Memory;

public sealed class RequestMemorySpec
{
    private const long MiB = 1 << 20, Limit = 8 * MiB;
    private readonly RequestMemory _memory = new(Limit);

    [Fact]
    public void Requests_wait_at_the_limit_and_proceed_in_order()
    {
        using RequestMemory.Share first = _memory.Open(), second = _memory.Open(), third = _memory.Open();
        Assert.True(Take(first, 7 * MiB).IsCompleted);
        var (large, smaller) = (Take(second, 3 * MiB), Take(third, MiB));
        Assert.Equal((false, false), (large.IsCompleted, smaller.IsCompleted));

        first.Change(-2 * MiB);
        Assert.Equal((true, false), (large.IsCompleted, smaller.IsCompleted));
        first.Dispose();
        Assert.True(smaller.IsCompleted);
        Assert.Equal(4 * MiB, _memory.Held);
    }

    [Fact]
    public void One_small_request_of_each_share_passes_those_that_wait()
    {
        using RequestMemory.Share full = _memory.Open(), large = _memory.Open(), small = _memory.Open();
        Assert.True(full.TryTake(Limit));
        Assert.False(Take(large, MiB).IsCompleted);
        Assert.True(Take(small, RequestMemory.SmallBytes).IsCompleted);
        Assert.False(small.TryTake(1));
    }

    [Fact]
    public void A_request_larger_than_the_limit_runs_but_not_two_of_them()
    {
        using RequestMemory.Share first = _memory.Open(), second = _memory.Open();
        Assert.True(Take(first, 2 * Limit).IsCompleted);
        Assert.False(Take(second, 2 * Limit).IsCompleted);
    }

    [Fact]
    public void A_share_that_is_disposed_of_leaves_the_queue_and_holds_nothing_more()
    {
        using RequestMemory.Share full = _memory.Open(), leaving = _memory.Open();
        Assert.True(full.TryTake(Limit));
        Assert.False(Take(leaving, MiB).IsCompleted);
        Assert.True(full.AreOthersShort);
        Assert.False(leaving.AreOthersShort);

        leaving.Dispose();
        leaving.Change(MiB);
        Assert.Equal((0, Limit, false), (_memory.Waiting, _memory.Held, full.AreOthersShort));
    }

    [Fact]
    public void Requests_that_arrive_in_parts_all_finish_in_bounded_memory()
    {
        const int maxParts = 20;
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var clients = Enumerable.Range(0, 30).Select(_ => Send(random.Next(1, maxParts + 1)).GetEnumerator()).ToList();
            while (clients.Count > 0)
            {
                var ready = clients.FindAll(client => client.Current?.IsCompleted != false);
                Assert.True(ready.Count > 0, $"deadlock with seed {seed}");
                if (ready[random.Next(ready.Count)] is var next && !next.MoveNext()) clients.Remove(next);
                Assert.InRange(_memory.Held, 0, Limit + (maxParts * MiB));
            }
            Assert.Equal(0, _memory.Held);
        }
    }

    private static Task Take(RequestMemory.Share share, long bytes, long input = 0) => share.Take(bytes, input, default).AsTask();

    /// <summary>The steps of a client whose request arrives in parts of 1 MiB, runs, and is answered.</summary>
    private IEnumerable<Task> Send(int parts)
    {
        using var share = _memory.Open();
        for (var part = 1; part <= parts; part++) yield return Take(share, 0, part * MiB);
        yield return Take(share, parts * MiB);
    }
}
