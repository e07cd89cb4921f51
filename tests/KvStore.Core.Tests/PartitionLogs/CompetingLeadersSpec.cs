using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Tests that calls succeed while two members have some, as they do when the leadership moves.</summary>
public sealed class CompetingLeadersSpec
{
    private readonly List<LogResult> _results = [];
    private LogWorld _world = null!;
    private ulong _sessions;
    private bool _settles = true;
    private bool _isStopped;

    [Theory]
    [InlineData(1, 1, true)]
    [InlineData(8, 1, true)]
    [InlineData(8, 8, true)]
    [InlineData(1, 1, false)]
    [InlineData(4, 1, false)]
    public void A_busy_leader_does_not_starve_the_calls_of_another(int clientsOfFirst, int clientsOfSecond, bool settles)
    {
        _settles = settles;
        Seeds.Run(1, 3, fresh: 100, seed =>
        {
            Begin(seed);
            for (var i = 0; i < clientsOfFirst; i++) KeepCalling(_world.Members[0], ++_sessions, sequence: 1);
            for (var i = 0; i < clientsOfSecond; i++) KeepCalling(_world.Members[1], ++_sessions, sequence: 1);
            _world.Run(3);
            AssertEachCallRanOnce();
        });
    }

    [Fact]
    public void Calls_succeed_although_new_ones_arrive_at_both_leaders_more_often_than_a_disk_syncs()
    {
        Seeds.Run(1, 3, fresh: 100, seed =>
        {
            Begin(seed);
            foreach (var member in _world.Members) member.MaxDiskDelay = TimeSpan.FromMilliseconds(60);
            for (var i = 0UL; i < 300; i++)
            {
                var identity = new CallIdentity(new RequestId(1 + i % 2, 1 + i), Settled: 0);
                _world.Members[(int)(i % 2)].Call(new Transfer(2), identity, _results.Add);
                _world.Run(0.01);
            }
            AssertEachCallRanOnce();
            Assert.Equal(300, _results.Count);
        });
    }

    [Fact]
    public void The_member_that_receives_the_requests_leads_once_the_other_has_no_more()
    {
        Seeds.Run(1, 3, fresh: 100, seed =>
        {
            Begin(seed);
            var former = _world.Members[0];
            var successor = _world.Members[1];
            for (var i = 0; i < 8; i++) KeepCalling(successor, ++_sessions, sequence: 1);
            _world.Run(0.1);
            former.Call(new Transfer(2), new CallIdentity(new RequestId(++_sessions, 1), Settled: 0), _results.Add);
            _world.Run(1);
            var relayed = former.RelayedCalls;
            _world.Run(1);
            Assert.Equal(relayed, former.RelayedCalls);
            AssertEachCallRanOnce();
        });
    }

    [Fact]
    public void Calls_are_relayed_from_a_slow_leader_but_not_to_it()
    {
        _world = new LogWorld(seed: 1, options: new LogOptions { RelayAfter = TimeSpan.FromHours(1) }) { ChecksRows = false };
        var slow = _world.Members[0];
        var healthy = _world.Members[1];
        slow.IsSlow = true;
        foreach (var node in (LogNode[])[slow, healthy]) KeepCalling(node, ++_sessions, sequence: 1);
        _world.Run(5);
        Assert.Equal((0, true), (slow.RelayedCalls, healthy.RelayedCalls > 0));
    }

    [Fact]
    public void A_call_is_not_relayed_to_a_former_leader_that_has_failed_unnoticed()
    {
        _world = new LogWorld(seed: 1) { IsDetectorBlind = true };
        var first = _world.Members[0];
        var second = _world.Members[1];
        var third = _world.Members[2];
        _world.Isolate(second);
        foreach (var leader in (LogNode[])[first, third, first]) Add(leader);
        first.Crash();
        _world.Cuts.Clear();
        Add(second);

        void Add(LogNode node) => Assert.Equal(
            RequestResult.Done, _world.Call(node, new Transfer(2), new(new RequestId(++_sessions, 1), Settled: 0))?.Status);
    }

    [Fact]
    public void Calls_do_not_wait_for_a_rival_that_is_catching_up() => Seeds.Run(1, 10, fresh: 100, seed =>
    {
        Begin(seed);
        var leader = _world.Members[0];
        var behind = _world.Members[1];
        _world.Isolate(behind);
        KeepCalling(leader, ++_sessions, sequence: 1);
        _world.Run(0.3);
        _world.Cuts.Clear();
        _world.Drops = (_, to, message) => to == behind.Id && message is LogMessage.Fetched;
        behind.Call(new Transfer(2), new CallIdentity(new RequestId(++_sessions, 1)), _ => { }, CallOrigin.Internal);
        _world.Run(1);
        AssertEachCallRanOnce();
    });

    private void Begin(int seed)
    {
        _world = new LogWorld(seed, options: new LogOptions()) { ChecksRows = false };
        _isStopped = false;
        _results.Clear();
    }

    private void AssertEachCallRanOnce()
    {
        _isStopped = true;
        _world.Run(2 * LogWorld.Budget.TotalSeconds);
        Assert.All(_results, result => Assert.Equal(RequestResult.Done, result.Status));
        Assert.Equal(
            Enumerable.Range(1, _results.Count).Select(count => 2L * count),
            _results.Select(result => Transfer.ReadReply(result).Number).Order());
    }

    private void KeepCalling(LogNode node, ulong session, ulong sequence) =>
        node.Call(new Transfer(2), new CallIdentity(new RequestId(session, sequence), _settles ? sequence - 1 : null), result =>
        {
            _results.Add(result);
            if (!_isStopped) KeepCalling(node, session, sequence + 1);
        });
}
