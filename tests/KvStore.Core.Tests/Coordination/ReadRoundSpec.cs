using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using static KvStore.Core.Tests.Nodes;

namespace KvStore.Core.Tests.Coordination;

public sealed class ReadRoundSpec
{
    private static readonly StoredReply One = new(new byte[] { 1 }), Two = new(new byte[] { 2 });

    [Fact]
    public void A_lone_read_asks_the_same_nodes_and_ends_with_the_same_tally_as_its_own_operation()
    {
        var cases =
            from self in new[] { A, B, C, D }
            from down in new[] { A, B, C, E }
            from r in Enumerable.Range(1, 3)
            from pr in Enumerable.Range(0, 4)
            where self != down
            select (Self: self, Down: down, Quorum: Quorum.Create(3, r, 2, pr));
        foreach (var (self, down, quorum) in cases)
        {
            var round = new ReadRound(self);
            var isAdded = round.TryAdd(Settled(), quorum, Without(down));
            Assert.Equal(down == E || Math.Max(quorum.R, quorum.PR) < 3, isAdded);
            if (isAdded) AssertEqualsOperation(round, self, down, quorum);
            else Assert.Empty(round.Targets);
        }
    }

    [Fact]
    public void A_read_prefers_the_peer_that_an_earlier_read_asks()
    {
        var round = new ReadRound(A);
        Assert.True(round.TryAdd(Settled(), Quorum.Default, Without(B)));
        Assert.True(round.TryAdd(Settled(), Quorum.Default, AllReachable));

        Assert.Equal([A, C], round.Targets.Select(target => target.Node));
        Assert.Equal([0, 1], round.ReadsAt(C));
    }

    [Fact]
    public void A_different_reply_is_not_counted()
    {
        var round = new ReadRound(A);
        Assert.True(round.TryAdd(Settled(), Quorum.Default, AllReachable));

        Assert.Equal(ReadRound.Progress.Waiting, round.OnState(0, B, One));
        Assert.Equal(ReadRound.Progress.Differs, round.OnState(0, A, Two));
        Assert.Equal(ReadRound.Progress.Differs, round.OnState(0, A, stored: default));
        Assert.Equal([B], round.AgreeingOf(0));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_older_reply_needs_no_repair_only_if_its_replica_is_writing_the_key(bool isOlderFirst)
    {
        var older = Single(B, 1);
        var newer = older.Update(older.Context, Value(B, 2));
        Assert.Equal(BytesOf(newer), Read(newer, isOlderChanging: true));
        Assert.Null(Read(newer, isOlderChanging: false));
        Assert.Null(Read(Single(C, 1), isOlderChanging: true));

        byte[]? Read(SiblingSet other, bool isOlderChanging)
        {
            var round = new ReadRound(A);
            Assert.True(round.TryAdd(Settled(), Quorum.Default, AllReachable));
            round.OnState(0, A, Whole(isOlderFirst ? older : other), !isOlderFirst || isOlderChanging);
            var progress = round.OnState(0, B, Whole(isOlderFirst ? other : older), isOlderFirst || isOlderChanging);
            if (progress == ReadRound.Progress.Waiting) progress = round.OnState(0, C, Whole(other));
            return progress == ReadRound.Progress.Agreed ? round.StateOf(0).Bytes.ToArray() : null;
        }
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    public void A_write_that_one_primary_has_is_returned_only_if_the_third_has_it_too(int versionAtThird, bool isAgreed)
    {
        List<SiblingSet> versions = [SiblingSet.Empty, Single(B, 1)];
        versions.Add(versions[1].Update(versions[1].Context, Value(B, 2)));
        versions.Add(versions[2].Update(versions[2].Context, Value(B, 3)));
        var round = new ReadRound(A);
        Assert.True(round.TryAdd(Settled(), Quorum.Default, AllReachable));
        round.OnState(0, A, Whole(versions[1]), isChanging: true);

        Assert.Equal(ReadRound.Progress.Waiting, round.OnState(0, B, Whole(versions[2])));
        Assert.Equal(C, Assert.Single(round.Confirmations).Node);
        Assert.Equal([B], round.AgreeingOf(0));
        Assert.Equal([B, C], round.AskedOf(0));

        var progress = round.OnState(0, C, Whole(versions[versionAtThird]));

        Assert.Equal(isAgreed ? ReadRound.Progress.Agreed : ReadRound.Progress.Differs, progress);
        Assert.Equal(BytesOf(versions[2]), round.StateOf(0).Bytes.ToArray());
    }

    [Fact]
    public void A_write_in_progress_needs_no_confirmation_while_the_third_primary_is_unhealthy()
    {
        var older = Single(B, 1);
        var round = new ReadRound(A);
        Assert.True(round.TryAdd(Settled(), Quorum.Default, Without(C)));
        round.OnState(0, A, Whole(older), isChanging: true);

        Assert.Equal(ReadRound.Progress.Agreed, round.OnState(0, B, Whole(older.Update(older.Context, Value(B, 2)))));
        Assert.Empty(round.Confirmations);
    }

    [Fact]
    public void Only_the_first_reply_of_an_asked_node_is_awaited()
    {
        var round = new ReadRound(A);
        Assert.True(round.TryAdd(Settled(), Quorum.Default, AllReachable));

        Assert.True(round.OnReplied(0, B));
        Assert.All(new[] { B, C, D }, node => Assert.False(round.OnReplied(0, node)));
    }

    [Fact]
    public void A_difference_before_the_last_reply_is_left_to_a_full_read()
    {
        var older = Single(B, 1);
        var newer = older.Update(older.Context, Value(B, 2));
        var round = new ReadRound(A);
        Assert.True(round.TryAdd(Settled(), Quorum.Create(3, 3, 2), AllReachable));
        round.OnState(0, A, Whole(older), isChanging: true);

        Assert.Equal(ReadRound.Progress.Differs, round.OnState(0, B, Whole(newer)));
        Assert.Equal(BytesOf(older), round.StateOf(0).Bytes.ToArray());
    }

    [Fact]
    public void Only_the_coordinator_or_else_the_first_asked_primary_sends_the_value()
    {
        foreach (var (self, source) in new[] { (A, A), (C, C), (D, A) })
        {
            var round = new ReadRound(self);
            Assert.True(round.TryAdd(Settled(), Quorum.Default, AllReachable));

            Assert.Equal(source, Assert.Single(round.AskedOf(0), node => round.NeedsValueFrom(0, node)));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_header_agrees_only_with_a_value_that_equals_or_supersedes_its_own(bool isHeaderFirst)
    {
        var older = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(Dot(B, 1), new byte[1000]));
        var newer = older.Update(older.Context, Sibling.OfValue(Dot(B, 2), new byte[1000]));
        var concurrent = SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(Dot(C, 1), new byte[1000]));

        Assert.Equal(BytesOf(newer), Read(local: newer, remote: newer, areChanging: false));
        Assert.Equal(BytesOf(newer), Read(local: newer, remote: older, areChanging: true));
        Assert.Null(Read(local: newer, remote: older, areChanging: false));
        Assert.Null(Read(local: older, remote: newer, areChanging: true));
        Assert.Null(Read(local: SiblingSet.Empty, remote: newer, areChanging: true));
        Assert.Null(Read(local: concurrent, remote: newer, areChanging: true));

        byte[]? Read(SiblingSet local, SiblingSet remote, bool areChanging)
        {
            var round = new ReadRound(A);
            Assert.True(round.TryAdd(Settled(), Quorum.Default, AllReachable));
            List<(NodeId From, StoredReply Reply)> replies = [(A, local.IsEmpty ? default : Whole(local)), (B, Header(remote))];
            if (isHeaderFirst) replies.Reverse();
            var progress = replies.ConvertAll(one => round.OnState(0, one.From, one.Reply, areChanging))[^1];
            if (progress == ReadRound.Progress.Waiting) progress = round.OnState(0, C, Header(newer));
            return progress == ReadRound.Progress.Agreed ? round.StateOf(0).Bytes.ToArray() : null;
        }
    }

    [Fact]
    public void A_header_from_the_node_that_must_send_the_value_is_not_counted()
    {
        var header = Header(SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(Dot(B, 1), new byte[1000])));
        var round = new ReadRound(A);
        Assert.True(round.TryAdd(Settled(), Quorum.Default, AllReachable));

        Assert.Equal(ReadRound.Progress.Waiting, round.OnState(0, B, header));
        Assert.Equal(ReadRound.Progress.Differs, round.OnState(0, A, header));
    }

    [Fact]
    public void A_read_that_needs_no_value_ends_with_equal_headers()
    {
        var header = Header(SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(Dot(B, 1), new byte[100_000])));
        var round = new ReadRound(A);
        Assert.True(round.TryAdd(Settled(), Quorum.Default, AllReachable, needsValue: false));

        Assert.DoesNotContain(round.AskedOf(0), node => round.NeedsValueFrom(0, node));
        Assert.Equal(ReadRound.Progress.Waiting, round.OnState(0, B, header));
        Assert.Equal(ReadRound.Progress.Agreed, round.OnState(0, A, header));
        Assert.Equal(100_000, round.StateOf(0).OmittedBytes);
    }

    private static StoredReply Whole(SiblingSet state) => new(BytesOf(state));

    private static StoredReply Header(SiblingSet state)
    {
        var stored = BytesOf(state);
        return new StoredReply(stored.AsMemory(0, StateHeader.LengthIn(stored)), IsHeader: true);
    }

    private static byte[] BytesOf(SiblingSet state)
    {
        var buffer = new byte[SiblingSetCodec.MaxSize(state)];
        return buffer[..SiblingSetCodec.Write(buffer, state)];
    }

    private static void AssertEqualsOperation(ReadRound round, NodeId self, NodeId down, Quorum quorum)
    {
        var effects = new List<GetEffect>();
        var options = new ReadOptions { Deadline = TimeSpan.FromSeconds(5), InitialFanout = quorum.R, Nearest = self };
        var get = new GetOperation(Settled(), quorum, Without(down), options);
        get.Start(effects);
        Assert.Equal(effects.OfType<GetEffect.SendRead>().Select(read => read.Node).Order(), round.AskedOf(0).Order());
        foreach (var node in round.AskedOf(0))
        {
            get.OnAnswer(node, ReadReply.NotFound, effects);
            Assert.Equal(effects[^1] is GetEffect.Finish, round.OnState(0, node, stored: default) == ReadRound.Progress.Agreed);
        }
        Assert.Equal(Assert.Single(effects.OfType<GetEffect.Reply>()).Outcome.Tally, round.TallyOf(0));
    }
}
