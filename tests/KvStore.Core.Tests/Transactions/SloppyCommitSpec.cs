using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.SloppyCommit;
using KvStore.Core.Transactions;

namespace KvStore.Core.Tests.Transactions;

/// <summary>The records and the recovery of the sloppy commits that earlier releases have begun.</summary>
public sealed class SloppyCommitSpec
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly RequestId Id = new(1, 1);

    [Theory]
    [InlineData(nameof(StepOutcome.Committed), nameof(StepKind.Commit))]
    [InlineData(nameof(StepOutcome.Aborted), nameof(StepKind.Abort))]
    [InlineData(nameof(StepOutcome.NotDone), null)]
    [InlineData(nameof(StepOutcome.Unknown), null)]
    [InlineData(nameof(StepOutcome.ReplyLost), null)]
    public void Only_a_decision_ends_a_reservation(string resolved, string? ending)
    {
        var reservation = new Reservation(Id, BucketName.Default, RingEpoch.First, Key.Of("first"), [Key.Of("a")], default);
        var recovery = new ReservationRecovery(reservation, Timeout);
        var sent = new List<StepRequest>();

        recovery.Start(TimeSpan.Zero, sent);
        recovery.OnResult(sent[0], new StepResult(StepOutcome.Reserved), TimeSpan.Zero, sent);
        recovery.OnResult(sent[1], new StepResult(Enum.Parse<StepOutcome>(resolved)), TimeSpan.FromDays(1), sent);

        Assert.Equal([StepKind.Inspect, StepKind.Resolve], sent.Take(2).Select(request => request.Step.Kind));
        Assert.Equal(ending, sent.Skip(2).SingleOrDefault()?.Step.Kind.ToString());
        Assert.False(recovery.IsDone);
    }

    [Theory]
    [InlineData(nameof(StepKind.Reserve))]
    [InlineData(nameof(StepKind.Inspect))]
    public void A_step_and_a_reservation_are_decoded_only_if_they_are_complete(string kind)
    {
        var step = new TransactionStep(Enum.Parse<StepKind>(kind), Id)
        {
            Decider = Key.Of("first"),
            ChangedKeys = [Key.Of("a"), Key.Of("b")],
            Commands = "commands"u8.ToArray(),
        };
        var reservation = new Reservation(Id, BucketName.Default, RingEpoch.First, step.Decider, [Key.Of("a")], step.Commands)
        {
            ChangedKeys = [Key.Of("a")],
        };
        var (stepBytes, reservationBytes) = (step.Encode(), Reservation.ContentOf([reservation]).Bytes);

        Assert.Equal(stepBytes.ToArray(), TransactionStep.Decode(stepBytes)!.Encode().ToArray());
        Assert.Equal(reservationBytes.ToArray(), Reservation.ContentOf(Reservation.Decode(reservationBytes)).Bytes.ToArray());
        Assert.All(Enumerable.Range(0, stepBytes.Length), length => Assert.Null(TransactionStep.Decode(stepBytes[..length])));
        Assert.All(
            Enumerable.Range(0, reservationBytes.Length), length => Assert.Empty(Reservation.Decode(reservationBytes[..length])));
    }

    [Fact]
    public void Concurrent_reservations_in_one_record_are_both_found()
    {
        var siblings = Enumerable.Range(1, 2).Select(node =>
        {
            var held = new Reservation(
                new RequestId(1, (ulong)node), BucketName.Default, default, Key.Of("d"), [Key.Of("k")], default);
            var dot = new Dot(Incarnation.Of(new NodeId((ulong)node, 1), 1, 1), 1);
            return SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(dot, Reservation.ContentOf([held]).Bytes));
        }).ToList();

        Assert.Equal(
            [1UL, 2UL],
            Reservation.In(SiblingSet.Sync(siblings[0], siblings[1])).Select(held => held.Transaction.Sequence).Order());
    }
}
