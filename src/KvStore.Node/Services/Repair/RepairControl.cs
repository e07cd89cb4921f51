using Akka.Actor;

namespace KvStore.Node.Repair;

/// <summary>Starts a node's repair and reads its progress, without waiting for actors that block. Thread-safe.</summary>
internal sealed class RepairControl
{
    private volatile RepairProgress _progress = RepairProgress.Idle;
    private int _requests;

    /// <summary>The <see cref="ScrubActor"/>, which sets the progress. Set before the node has started.</summary>
    public IActorRef Actor { get; set; } = ActorRefs.Nobody;

    public RepairProgress Progress
    {
        get => Volatile.Read(ref _requests) > 0 ? new RepairProgress(RepairProgress.Step.Scrubbing) : _progress;
        set => _progress = value;
    }

    /// <summary>Starts a repair, which supersedes one that is running.</summary>
    public void Start(bool acceptsRisk = false)
    {
        Interlocked.Increment(ref _requests);
        Actor.Tell(new ScrubActor.StartRepair(acceptsRisk), ActorRefs.NoSender);
    }

    public void OnStarted() => Interlocked.Decrement(ref _requests);
}
