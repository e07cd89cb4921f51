using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Homes;
using KvStore.Core.Identity;

namespace KvStore.Core.Replication;

/// <summary>Where a key's home is: commands run on what this replica holds when their turn comes.</summary>
public sealed partial class Replica
{
    /// <summary>Keys that were damaged, while their home may believe that they hold what its last turn left. A turn that fails makes it read again.</summary>
    private readonly HashSet<BucketKey> _lostSinceRead = [];

    /// <summary>What commands answered whose changes are stored here.</summary>
    public AnswerMemory Answers { get; } = new();

    /// <summary>
    /// Runs the commands of a turn and stores their change. Answered as a coordinated write is; a turn that changes nothing is answered at once, with no dot.
    /// </summary>
    public void OnTurn(CallId call, RingEpoch epoch, KeyTurn turn, ReplicaTime time, List<ReplicaEffect> effects)
    {
        if (!Admit(call, epoch, effects))
            return;
        var pending = new PendingCall(call, CallKind.Coordinate, epoch) { Turn = turn };
        if (turn.Keys is [var only])
            Enqueue(only.Name, pending, time, effects);
        else
            EnqueueTogether(turn.Keys.Select(static key => key.Name), pending, time, effects);
    }

    /// <summary>Makes of the states of a turn's keys what its commands leave; false when the turn was refused.</summary>
    private bool Run(PendingCall call, Span<SiblingSet> next, ReplicaTime time, List<ReplicaEffect> effects)
    {
        var turn = call.Turn!;
        var isBlind = false;
        foreach (var key in turn.Keys) isBlind |= _lostSinceRead.Remove(key.Name) && !key.NeedsReading;
        if (isBlind) return Refuse(call, Refusal.NotReady, effects);
        for (var i = 0; i < next.Length; i++)
        {
            foreach (var reading in turn.Keys[i].Readings)
                next[i] = Receive(turn.Keys[i].Name, next[i], reading, SeenEvents.None, time);
            if (time.CannotJudge(next[i])) return Refuse(call, Refusal.NotReady, effects);
        }

        turn.Run(next, Answers, time);
        for (var i = 0; i < next.Length; i++)
        {
            if (turn.Keys[i].Write(turn.Bucket.Conflicts) is { } write && !Coordinate(call, write, ref next[i], time, effects))
                return false;
        }

        turn.OnMinted(next);
        return true;
    }
}
