using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Health;
using KvStore.Core.Identity;

namespace KvStore.Node.Health;

/// <summary>This node's view of slow and distant nodes. Only the health actor writes it; any thread may read it.</summary>
internal sealed class CurrentHealth
{
    private volatile ImmutableDictionary<NodeId, SlowReason> _slow = ImmutableDictionary<NodeId, SlowReason>.Empty;
    private volatile Distances _distances = Distances.None;
    private volatile ImmutableHashSet<NodeId> _silent = [];
    private IActorRef? _sleeper;

    /// <summary>The slow nodes, which may include this one and unreachable ones.</summary>
    public ImmutableDictionary<NodeId, SlowReason> Slow
    {
        get => _slow;
        set => _slow = value;
    }

    /// <inheritdoc cref="HealthTable.Silent"/>
    public ImmutableHashSet<NodeId> Silent
    {
        get => _silent;
        set => _silent = value;
    }

    public Distances Distances
    {
        get => _distances;
        set => _distances = value;
    }

    /// <inheritdoc cref="HealthTable.IsCutOff"/>
    public bool IsCutOff { get; set; }

    /// <inheritdoc cref="ReplicaLag.Transit"/>
    public TimeSpan Transit { get; set; }

    public bool IsSlow(NodeId node) => _slow is { IsEmpty: false } slow && slow.ContainsKey(node);

    /// <summary>Called by a link that has unanswered requests. Wakes the health actor if it is idle.</summary>
    public void Wake()
    {
        if (Volatile.Read(ref _sleeper) is not null)
            Interlocked.Exchange(ref _sleeper, null)?.Tell(HealthActor.Wake.Instance, ActorRefs.NoSender);
    }

    /// <summary>Requests one message to the actor at the next <see cref="Wake"/>.</summary>
    public void WakeOnActivity(IActorRef actor) => Interlocked.Exchange(ref _sleeper, actor);
}
