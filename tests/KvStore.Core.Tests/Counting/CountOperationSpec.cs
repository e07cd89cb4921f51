using KvStore.Core.Coordination;
using KvStore.Core.Counting;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Counting;

/// <summary>
/// Three primaries reply the same way for every partition. Each is described by one character: a digit is a key count, x is one
/// key with another name, ! refuses, - is unreachable, and ? does not reply.
/// </summary>
public sealed class CountOperationSpec
{
    private const int Partitions = 128;
    private static readonly NodeId[] Owners = [A, B, C];
    private static readonly Ring Ring =
        RingPlanner.Create(
            new ClusterId(1, 1), [.. Owners.Select((node, i) => RingMember.Of(node, $"10.0.0.{i + 1}:4053"))], Partitions, 3);

    private readonly List<CountEffect> _effects = [];
    private int _done;

    [Theory]
    [InlineData("222", 2, 2, 2)]
    [InlineData("322", 2, 2, 2)]
    [InlineData("?22", 2, 2, 2)]
    [InlineData("2-2", 2, 2, 2)]
    [InlineData("123", 2, null, 3)]
    [InlineData("1x-", 2, null, 1)]
    [InlineData("2!-", 2, null, 2)]
    [InlineData("---", 2, null, null)]
    [InlineData("322", 1, null, 2)]
    [InlineData("22!", 1, 2, 2)]
    public void An_exact_count_needs_complete_primaries_that_agree_and_an_estimate_uses_any_replies(
        string envelope, int w, int? exact, int? estimate)
    {
        Started(envelope, w, isEstimate: false);
        Replied(exact);
        Started(envelope, w, isEstimate: true);
        Replied(estimate);
    }

    [Theory]
    [InlineData("00-", true)]
    [InlineData("0!-", false)]
    public void An_estimate_says_whether_a_read_would_have_had_enough_answers(string envelope, bool isOfQuorums)
    {
        Started(envelope, w: 2, isEstimate: true);
        Assert.Equal(isOfQuorums, _effects.OfType<CountEffect.Reply>().Single().HasQuorums);
    }

    [Theory]
    [InlineData("222", 2)]
    [InlineData("322", 3)]
    [InlineData("!22", 3)]
    public void The_last_primary_is_asked_only_if_the_others_do_not_decide(string envelope, int asked)
    {
        Started(envelope, w: 2, fewestFrom: A);

        Replied(2);
        Assert.Equal(asked * Partitions, _effects.OfType<CountEffect.SendCount>().Count());
    }

    [Fact]
    public void All_primaries_are_asked_once_a_reply_is_late()
    {
        var count = Started("?22", w: 2, fewestFrom: A);
        Assert.Empty(_effects.OfType<CountEffect.Reply>());

        count.OnLate(_effects);
        Answer(count, "?22");

        Replied(2);
    }

    [Fact]
    public void Primaries_that_differ_by_a_write_in_flight_are_asked_again()
    {
        var count = Started("12?", w: 2);
        count.OnSlow(_effects);
        Answer(count, "22?");
        Replied(2);
    }

    [Fact]
    public void A_count_queries_few_partitions_at_a_time_and_ends_when_replies_stop()
    {
        var count = Started("2??", w: 2);
        count.OnTimeout(_effects);
        Assert.Equal(3 * CountOperation.MaxConcurrentPolls, _effects.Count);
        count.OnTimeout(_effects);
        count.OnTimeout(_effects);
        Replied(null);
    }

    private CountOperation Started(string envelope, int w, bool isEstimate = false, NodeId? fewestFrom = null)
    {
        _effects.Clear();
        _done = 0;
        var count = new CountOperation(
            () => Ring, Quorum.Create(3, 2, w), isEstimate, node => envelope[Array.IndexOf(Owners, node)] != '-')
        {
            FewestFrom = fewestFrom,
        };
        count.Start(_effects);
        Answer(count, envelope);
        return count;
    }

    private void Answer(CountOperation count, string envelope)
    {
        while (_done < _effects.Count)
        {
            if (_effects[_done++] is not CountEffect.SendCount ask) continue;
            var response = envelope[Array.IndexOf(Owners, ask.Node)];
            Assert.NotEqual('-', response);
            if (response != '?')
                count.OnAnswer(
                    ask.Poll, ask.Node,
                    response == '!' ? null : new KeyTotals(response == 'x' ? 1 : response - '0', 0, 0, response), _effects);
        }
    }

    private void Replied(int? keysOfEach)
    {
        var reply = Assert.Single(_effects.OfType<CountEffect.Reply>());
        Assert.Equal(Partitions * (keysOfEach ?? 0), reply.Sum.Keys);
        Assert.Equal(
            Enumerable.Range(0, keysOfEach is null ? Partitions : 0), reply.Open.Select(partition => partition.Value).Order());
    }
}
