using KvStore.Core.Announcements;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Server.Blocking;

/// <summary>
/// The looks of a <see cref="BlockingPop"/>. Keys that are not colocated are tried one by one, in order. It leaves the elements
/// to the commands before it in the <see cref="WaitLines"/>.
/// <para>Invariant: it takes an element only if each earlier key has had none for it since that element was added. Keys that
/// are unavailable do not count.</para>
/// </summary>
internal sealed class PopWait(KeyValueGateway gateway, RespRequest request, BucketDefinition bucket, BlockingPop pop)
    : KeyWait(gateway, request, bucket, TargetsOf(bucket.Name, pop.Sources, _ => pop.Type.Name(), WaitKind.Pop))
{
    private const int MaxSeenPops = 3;

    private static readonly Problem ChangedMeanwhile =
        new("TRYAGAIN", "the type of a key has changed during the move; nothing was changed, try again");

    /// <summary>The sources that have had the right type, or none. As in Redis, a later type does not end the wait.</summary>
    private readonly HashSet<int> _accepted = [];

    public override long Timeout => pop.Timeout;

    /// <summary>Whether it is a move that needs a transaction.</summary>
    public bool MovesInTransaction { get; init; }

    /// <summary>Whether all leaders know a <see cref="SeenPop"/>.</summary>
    public required bool MayPopSeen { get; init; }

    /// <summary>Runs a form of the command atomically, wherever its keys are.</summary>
    public required Func<Invocation, Task<Outcome<Reply>>> RunAtomically { get; init; }

    protected override int Demand => pop.Count;

    public override Task<Outcome<Reply>> LookFirst() =>
        _accepted.Count == 0 && AreColocated && !MovesInTransaction && Enumerable.Range(0, Targets.Length).All(HasTurn)
            ? Run(0, pop.Invocation, onlyReads: false)
            : FirstOf(LookFirstAt);

    public override Task<Outcome<Reply>> LookAgain(WakeUp[] wakeUps) => FirstOf(index => Look(index, wakeUps[index]));

    /// <summary>A key that is unavailable does not keep the command from the later ones.</summary>
    private async Task<Outcome<Reply>> FirstOf(Func<int, Task<Outcome<Reply>>> look)
    {
        var result = Nothing;
        for (var i = 0; i < Targets.Length && !IsClientGone; i++)
        {
            var outcome = await look(i);
            if (MayRetry(outcome)) result = outcome;
            else if (!IsNothing(outcome)) return outcome;
        }
        return result;
    }

    private async Task<Outcome<Reply>> LookFirstAt(int index)
    {
        var outcome = await (HasTurn(index) ? Pop(index) : LookBehindOthers(index));
        if (IsNothing(outcome)) _accepted.Add(index);
        return IsWrongType(outcome) && _accepted.Contains(index) ? await AfterWrongType(index) : outcome;
    }

    /// <summary>Waits for the others if all are being served, because a later key or a timeout must not hide the rest.</summary>
    private async Task<Outcome<Reply>> LookBehindOthers(int index)
    {
        var length = await Run(index, pop.LengthOf(index), onlyReads: true);
        if (!length.TryGet(out var reply, out _) || reply is not Reply.Integer count) return length;
        _accepted.Add(index);
        var turn = Clients.OnLength(Client, index, count.Value);
        var mayPop = turn == WaitTurn.Now || (turn == WaitTurn.Soon && await Clients.AwaitTurn(Client, index) && !IsInterrupted);
        return mayPop && !IsClientGone ? await Pop(index) : Nothing;
    }

    /// <summary>
    /// Without an announced change it reads first, because a read cannot end with an unknown outcome. The read also tells a
    /// source that has another type, for which the command keeps waiting, from a destination that has.
    /// </summary>
    private async Task<Outcome<Reply>> Look(int index, WakeUp reason)
    {
        if (reason == WakeUp.None || IsInterrupted) return Nothing;
        var hasTurn = reason == WakeUp.Admitted || HasTurn(index);
        if (reason == WakeUp.Certain && !hasTurn) return Nothing;
        if (reason >= WakeUp.Certain && await Pop(index) is var popped && !IsWrongType(popped)) return popped;
        var length = await Run(index, pop.LengthOf(index), onlyReads: true);
        if (!length.TryGet(out var reply, out _)) return length;
        var count = (reply as Reply.Integer)?.Value ?? 0;
        var mayPop = hasTurn ? count > 0 : Clients.OnLength(Client, index, count) == WaitTurn.Now;
        if (!mayPop || IsInterrupted) return Nothing;
        var outcome = await Pop(index);
        return IsWrongType(outcome) ? await AfterWrongType(index) : outcome;
    }

    /// <summary>The source may have been overwritten since it was read. Only the type of a destination ends the wait.</summary>
    private async Task<Outcome<Reply>> AfterWrongType(int index)
    {
        if (!pop.Moves) return Nothing;
        var length = await Run(index, pop.LengthOf(index), onlyReads: true);
        if (!length.TryGet(out var reply, out _)) return length;
        if (reply is not Reply.Integer { Value: > 0 }) return Nothing;

        // The source may have had another type for a moment, so the error alone proves nothing about the destination.
        var name = pop.Invocation.Arguments[1];
        var destination = Targets[index].Key with { Key = Key.Create(name) };
        var ofDestination = await Run(destination, new Invocation("LLEN", [name]), onlyReads: true);
        return IsWrongType(ofDestination) ? ofDestination : ChangedMeanwhile;
    }

    private Task<Outcome<Reply>> Pop(int index)
    {
        if (MovesInTransaction) return RunAtomically(pop.Invocation);
        return index == 0 ? Run(0, pop.OfSources(0), onlyReads: false) : PopAfterEarlierKeys(index);
    }

    /// <summary>
    /// Notes the key's next elements before it looks at the earlier keys, and then takes only those. A transaction on all keys
    /// costs far more, so it is the last resort, for a key whose next elements keep changing.
    /// </summary>
    private async Task<Outcome<Reply>> PopAfterEarlierKeys(int index)
    {
        for (var attempts = 1; ; attempts++)
        {
            var next = await Run(index, MayPopSeen ? SeenPop.ReadOf(pop, index) : pop.LengthOf(index), onlyReads: true);
            if (!next.TryGet(out var seen, out _) || seen is Reply.Error) return next;
            if (seen is Reply.Nothing or Reply.Integer { Value: 0 }) return Nothing;

            var earlier = await Task.WhenAll(
                Enumerable.Range(0, index).Select(other => Run(other, pop.LengthOf(other), onlyReads: true)));
            foreach (var other in Enumerable.Range(0, index).Where(other => LengthIn(earlier[other]) > 0))
            {
                var outcome = MustTakeNothing ? Nothing : await LookFirstAt(other);
                if (!IsNothing(outcome) && !MayRetry(outcome)) return outcome;
            }

            if (MustTakeNothing) return Nothing;
            if (seen is not Reply.Bytes hashes || attempts > MaxSeenPops)
            {
                var sources = Enumerable.Range(0, index).Where(other => LengthIn(earlier[other]) is not null && HasTurn(other));
                return await RunAtomically(pop.OfSources([.. sources, index]));
            }

            var popped = await Run(index, SeenPop.Of(pop, index, hashes.Value), onlyReads: false);
            if (popped.TryGet(out var replies, out _) && replies is Reply.List { Items: [_, var own] }) return own;
            if (!IsNothing(popped)) return popped;
        }
    }

    /// <summary>Returns null if the key is unavailable, or has another type.</summary>
    private static long? LengthIn(Outcome<Reply> read) =>
        read.TryGet(out var reply, out _) ? (reply as Reply.Integer)?.Value : null;
}
