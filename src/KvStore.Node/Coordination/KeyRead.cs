using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Node.Coordination;

/// <summary>
/// Reads one key before a batch runs. The result is the merged state of R complete primaries or, if fewer are reachable, of a
/// sloppy quorum where the bucket allows one. There is no read repair, because the batch's change is sent to every primary. Owned
/// by a <see cref="BatchRead"/>.
/// </summary>
internal sealed class KeyRead(
    RequestContext context, PreferenceList plan, Quorum quorum, CommandBatch batch, BatchKey key, TimeSpan timeout)
    : ReadDriver(context, plan, key.Name, timeout)
{
    private bool _isSloppy;

    /// <summary>Null while the read is in flight.</summary>
    public GetResult? Outcome { get; private set; }

    protected override ImmutableArray<RequestId> Repeats => batch.Repeats;

    public void Start(IActorRef self) =>
        StartRead(self, _isSloppy ? quorum : quorum.Strict, Repeats.IsEmpty ? quorum.R : int.MaxValue, monotonic: false);

    public override bool OnMessage(object message)
    {
        if (message is ReplicaProtocol.ReplicaRead read) key.PeerReplies.AddRange(read.Answers);
        return base.OnMessage(message);
    }

    protected override void OnOutcome(GetOutcome outcome)
    {
        if (outcome.Result == GetResult.QuorumImpossible && !_isSloppy && quorum.Sloppy)
        {
            _isSloppy = true;
            Start(Self);
            return;
        }
        key.PeerStates = outcome.State.Cells.IsLarge ? [.. States] : outcome.State.IsEmpty ? [] : [outcome.State];
        Outcome = outcome.Result;
        Stop();
    }
}
