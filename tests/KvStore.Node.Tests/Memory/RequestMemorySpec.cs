using KvStore.Node.Memory;

namespace KvStore.Node.Tests.Memory;

public sealed class RequestMemorySpec
{
    private const long MiB = 1 << 20, Limit = 8 * MiB;
    private readonly RequestMemory _memory = new(Limit);

    [Theory]
    [InlineData(0, 1 << 20)]
    [InlineData(64, 160 << 10)]
    [InlineData(2048, 20 << 10)]
    public void The_requests_in_flight_divide_the_room_for_their_first_replies(int inFlight, int bytes) =>
        Assert.Equal(bytes, RequestMemory.OfNode(20 << 20, () => inFlight).FirstReplyBytes);

    [Fact]
    public void Requests_wait_at_the_limit_and_proceed_in_order()
    {
        using RequestMemory.Share overdrawn = Overdrawn(), first = _memory.Open(), second = _memory.Open();
        using var third = _memory.Open();
        first.Change(6 * MiB);
        var large = Take(second, 2 * MiB);
        var smaller = Take(third, MiB);
        first.Change(-MiB);
        Assert.Equal((false, false), (large.IsCompleted, smaller.IsCompleted));

        first.Change(-MiB);
        Assert.Equal((true, false), (large.IsCompleted, smaller.IsCompleted));
        first.Dispose();
        Assert.True(smaller.IsCompleted);
    }

    [Fact]
    public void One_small_request_of_each_share_passes_those_that_wait()
    {
        using RequestMemory.Share overdrawn = Overdrawn(), full = _memory.Open(), small = _memory.Open();
        full.Change(Limit);
        Assert.False(Take(full, MiB).IsCompleted);
        Assert.True(Take(small, RequestMemory.SmallBytes).IsCompleted);
        var second = Take(small, RequestMemory.SmallBytes);
        Assert.False(second.IsCompleted);
        small.Change(-RequestMemory.SmallBytes);
        Assert.True(second.IsCompleted);
    }

    [Fact]
    public void Pipelines_proceed_while_one_huge_request_runs_and_another_waits()
    {
        using RequestMemory.Share running = Overdrawn(), waiting = _memory.Open(), pipeline = _memory.Open();
        Assert.True(Take(waiting, 0, input: Limit / 2).IsCompleted);
        Assert.False(Take(waiting, 0, input: Limit).IsCompleted);
        Assert.True(Take(pipeline, 2 * MiB).IsCompleted);
        for (var i = 0; i < 100; i++) Assert.True(Take(pipeline, RequestMemory.SmallBytes).IsCompleted);
    }

    [Fact]
    public void The_oldest_request_finishes_first_and_its_share_then_waits_its_turn()
    {
        using RequestMemory.Share running = Overdrawn(), older = _memory.Open(), younger = _memory.Open();
        Assert.True(Take(older, 0, 2 * MiB).IsCompleted && Take(younger, 0, 2 * MiB).IsCompleted);
        var second = Take(younger, 0, Limit);
        var first = Take(older, 0, Limit);
        running.Dispose();
        Assert.Equal((true, false), (first.IsCompleted, second.IsCompleted));

        Assert.True(Take(older, 4 * Limit).IsCompleted);
        var next = Take(older, Limit);
        older.Change(-4 * Limit);
        Assert.Equal((true, false), (second.IsCompleted, next.IsCompleted));
    }

    [Fact]
    public void A_reply_gets_memory_although_the_replies_behind_it_fill_the_limit()
    {
        using var connection = Overdrawn();
        Assert.False(Take(connection, MiB).IsCompleted);
        Assert.True(connection.TakeForReply(MiB, default).AsTask().IsCompleted);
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
        Assert.False(Take(leaving, Limit).IsCompleted);
        Assert.True(full.HoldsUpOthers);
        Assert.False(leaving.HoldsUpOthers);

        leaving.Dispose();
        leaving.Change(MiB);
        Assert.Equal((0, Limit, false), (_memory.Waiting, _memory.Held, full.HoldsUpOthers));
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

    private RequestMemory.Share Overdrawn()
    {
        var share = _memory.Open();
        Assert.True(share.TryTake(2 * Limit));
        return share;
    }

    /// <summary>The steps of a client whose request arrives in parts of 1 MiB, runs, and is answered.</summary>
    private IEnumerable<Task> Send(int parts)
    {
        using var share = _memory.Open();
        for (var part = 1; part <= parts; part++) yield return Take(share, 0, part * MiB);
        yield return Take(share, parts * MiB);
    }
}
