using KvStore.Core.Causality;
using KvStore.Core.Deletes;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Deletes;

public sealed class IncarnationClosingSpec
{
    private static readonly PartitionId Partition = new(0);
    private static readonly Incarnation OfRemoved = Incarnation.Of(Rings.Node(99), 1, 1);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly IncarnationClosing _closing;
    private readonly NodeId[] _primaries;
    private readonly Dictionary<NodeId, uint> _starts = [];
    private readonly HashSet<NodeId> _silent = [];
    private readonly HashSet<Incarnation> _uncovered = [OfRemoved];
    private readonly List<CloseEffect> _effects = [];
    private Ring _ring = Rings.Of(5).Next(level: ClusterVersion.V6);
    private TimeSpan _now;

    public IncarnationClosingSpec()
    {
        _primaries = [.. _ring.PreferenceList(Partition, 3).Primaries];
        _closing = new IncarnationClosing(_primaries[0], Partition, longestRead: 2 * Minute);
    }

    private NodeId Fallback => _ring.Members.First(member => !_primaries.Contains(member.Id)).Id;

    private IEnumerable<Incarnation> Closed =>
        _effects.OfType<CloseEffect.Adopt>().SelectMany(adopt => adopt.Origins.Entries.ToArray()).Select(dot => dot.Incarnation);

    [Fact]
    public void Only_incarnations_that_have_ended_are_closed()
    {
        Incarnation[] ended = [OfRemoved, Incarnation.Of(_primaries[1], 1, 1), Incarnation.Of(Fallback, 1, 1)];
        _uncovered.UnionWith([.. ended, CurrentOf(_primaries[1]), CurrentOf(Fallback), Incarnation.Of(_primaries[2], 9, 1)]);
        ReachExchanges();
        Exchange(_closing.Turn);
        Assert.Equal(ended.Order(), Closed);
        Assert.True(_effects.OfType<CloseEffect.Adopt>().Single().Origins.Covers(new Dot(OfRemoved, ulong.MaxValue)));
    }

    [Fact]
    public void The_recent_writes_of_a_primary_involve_no_other_member_and_end_no_epoch()
    {
        _uncovered.Clear();
        _uncovered.Add(CurrentOf(_primaries[1]));
        Pass(times: 5);
        Assert.All(_effects, effect => Assert.Contains(Assert.IsType<CloseEffect.Ask>(effect).Node, _primaries));
    }

    [Fact]
    public void The_epoch_ends_only_after_the_reads_that_began_before_the_last_reply()
    {
        _silent.Add(Fallback);
        Pass(times: 5);
        _silent.Clear();
        Pass(times: 2);
        Assert.Empty(_effects.OfType<CloseEffect.EndEpoch>());
        Pass(times: 5);
        Assert.IsType<CloseEffect.EndEpoch>(_effects[^1]);
        Assert.Empty(_effects.OfType<CloseEffect.Compare>());
    }

    [Fact]
    public void No_exchange_counts_that_began_before_every_member_had_replied_in_the_new_epoch()
    {
        Pass(times: 3);
        _ring = _ring.Next();
        _silent.Add(Fallback);
        Pass();
        var early = _closing.Turn;
        Exchange(early);
        _silent.Clear();
        Pass();
        Exchange(early);
        Assert.Empty(Closed);
        Exchange(_closing.Turn);
        Assert.Equal([OfRemoved], Closed);
    }

    [Fact]
    public void Nothing_is_closed_if_a_primary_may_have_lost_data_meanwhile()
    {
        ReachExchanges();
        _starts[_primaries[2]] = 3;
        Exchange(_closing.Turn);
        Assert.Empty(Closed);
    }

    [Fact]
    public void A_further_epoch_makes_every_member_reply_again()
    {
        ReachExchanges();
        _ring = _ring.Next();
        _silent.Add(Fallback);
        Pass();
        Exchange(_closing.Turn);
        Assert.Empty(Closed);
    }

    [Fact]
    public void Nothing_is_asked_during_a_ring_change()
    {
        Assert.Null(RingPlanner.Plan(_ring, [new RingChange.Remove(Fallback)], null, out var plan));
        _ring = plan!.Next;
        Pass();
        Assert.Empty(_effects);
    }

    [Fact]
    public void A_confirmation_from_the_old_epoch_does_not_count_in_the_new_one()
    {
        Pass(times: 3);
        var earlier = _effects.OfType<CloseEffect.Ask>().Last(ask => ask.Node == Fallback);
        _ring = _ring.Next();
        _silent.Add(Fallback);
        Pass();

        _closing.OnConfirmed(earlier.Turn, Fallback, CurrentOf(Fallback), _now, _effects);

        Assert.Empty(_effects.OfType<CloseEffect.Compare>());
    }

    [Fact]
    public void An_exchange_does_not_replace_the_last_confirmation_of_a_primary()
    {
        ReachExchanges();
        _silent.Add(_primaries[1]);
        Exchange(_closing.Turn);

        Exchange(_closing.Turn);

        Assert.Empty(Closed);
    }

    private Incarnation CurrentOf(NodeId node) => Incarnation.Of(node, _starts.GetValueOrDefault(node, 2u), 1);

    private void ReachExchanges()
    {
        Pass(times: 3);
        _ring = _ring.Next();
        Pass();
        Assert.Equal(_primaries[1..].Order(), _effects.OfType<CloseEffect.Compare>().Select(compare => compare.Peer));
    }

    private void Pass(int times = 1)
    {
        for (var pass = 0; pass < times; pass++)
        {
            _now += Minute;
            Answering(() => _closing.OnPass(_ring, _uncovered, _now, _effects));
        }
    }

    private void Exchange(int turn) => Answering(() =>
    {
        foreach (var peer in _primaries[1..])
            _closing.OnExchanged(turn, peer, _now, _effects);
    });

    /// <summary>Runs an event, and answers the questions that follow from it.</summary>
    private void Answering(Action happen)
    {
        var next = _effects.Count;
        happen();
        for (; next < _effects.Count; next++)
        {
            if (_effects[next] is CloseEffect.Ask ask && !_silent.Contains(ask.Node))
                _closing.OnConfirmed(ask.Turn, ask.Node, CurrentOf(ask.Node), _now, _effects);
        }
    }
}
