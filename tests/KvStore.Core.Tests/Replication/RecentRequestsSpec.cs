using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Replication;

public sealed class RecentRequestsSpec
{
    private const int Capacity = 10_000;
    private static readonly Dot Written = new(Incarnation.Of(new NodeId(1, 1), 1, 1), 1);

    private readonly RequestTable _table = new(Capacity * RequestTable.EntryBytes);

    [Theory]
    [InlineData(1)]
    [InlineData(256)]
    public void A_node_keeps_its_newest_requests_in_bounded_memory_however_they_are_spread(int partitions)
    {
        const int requests = 10 * Capacity;
        var owners = Enumerable.Range(0, partitions).Select(_ => _table.NewOwner()).ToArray();
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var number = 0; number < requests; number++)
            _table.Add(owners[number % partitions], IdOf(number), Written, TimeSpan.Zero);
        // This includes the smaller chains that the table has outgrown.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Capacity * RequestTable.EntryBytes);
        Assert.Equal(
            Enumerable.Range(requests - Capacity, Capacity),
            Enumerable.Range(0, requests).Where(number => _table.TryFind(owners[number % partitions], IdOf(number), out _)));
    }

    [Fact]
    public void A_replica_finds_and_clears_only_its_own_requests()
    {
        var one = new RecentRequests(_table);
        var other = new RecentRequests(_table);
        one.Remember(SetOf(1), TimeSpan.Zero);
        other.Remember(SetOf(2), TimeSpan.Zero);
        Assert.Equal((true, false), (one.TryFind(IdOf(1), out _), one.TryFind(IdOf(2), out _)));
        one.Clear();
        Assert.Equal((false, true), (one.TryFind(IdOf(1), out _), other.TryFind(IdOf(2), out _)));
    }

    [Fact]
    public void Old_requests_are_evicted()
    {
        var recent = new RecentRequests(_table);
        recent.Remember(SetOf(1), TimeSpan.Zero);
        recent.Remember(SetOf(2), RequestTable.KeepFor);
        recent.Remember(SetOf(3), RequestTable.KeepFor * 1.5);
        Assert.Equal((false, true), (recent.TryFind(IdOf(1), out _), recent.TryFind(IdOf(2), out _)));
    }

    [Fact]
    public void The_memory_is_intact_since_the_last_request_that_was_evicted_or_forgotten()
    {
        var recent = new RecentRequests(new RequestTable(2 * RequestTable.EntryBytes));
        for (var second = 1; second <= 4; second++) recent.Remember(SetOf(second), TimeSpan.FromSeconds(second));
        Assert.Equal(TimeSpan.FromSeconds(8), recent.IntactFor(TimeSpan.FromSeconds(10)));
        recent.Forget(TimeSpan.FromSeconds(7));
        Assert.Equal(TimeSpan.FromSeconds(3), recent.IntactFor(TimeSpan.FromSeconds(10)));
    }

    [Fact]
    public void The_table_behaves_like_a_bounded_list() => Seeds.Run(0, 30, 3000, seed =>
    {
        var random = new Random(seed);
        var capacity = 1 + seed % 30;
        var table = new RequestTable(capacity * RequestTable.EntryBytes);
        long[] owners = [table.NewOwner(), table.NewOwner()];
        var model = new List<(long Owner, RequestId Request, Dot Dot, TimeSpan At)>();
        var now = TimeSpan.Zero;
        for (var step = 1UL; step <= 300; step++)
        {
            var owner = owners[random.Next(2)];
            var request = IdOf(random.Next(20));
            var index = model.FindIndex(entry => entry.Owner == owner && entry.Request == request);
            Assert.Equal(index >= 0, table.TryFind(owner, request, out var dot));
            Assert.Equal(index >= 0 ? model[index].Dot : default, dot);
            if (random.Next(5) == 0)
            {
                table.Remove(owner, request);
                if (index >= 0) model[index] = model[index] with { Owner = 0 };
                continue;
            }
            if (random.Next(20) == 0) now += RequestTable.KeepFor / 2;
            table.Add(owner, request, Written with { Counter = step }, now);
            model.RemoveAll(entry => now - entry.At > RequestTable.KeepFor);
            if (model.Exists(entry => entry.Owner == owner && entry.Request == request)) continue;
            model.Add((owner, request, Written with { Counter = step }, now));
            if (model.Count > capacity) model.RemoveAt(0);
        }
    });

    private static RequestId IdOf(int number) => new(1, (ulong)number + 1);

    private static SiblingSet SetOf(int number) =>
        SiblingSet.Empty.Update(VersionVector.Empty, new Sibling(Written, new byte[1], false) { Request = IdOf(number) });
}
