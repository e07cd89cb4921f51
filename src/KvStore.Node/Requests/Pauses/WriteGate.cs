using System.Collections.Immutable;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Pauses;

/// <summary>
/// Lets the writes of this node's clients begin unless a <see cref="WritePause"/> delays them, and knows those in flight.
/// Thread-safe.
/// <para>Invariant: a write that begins while a pause is changed is either checked against the change, or is among those that
/// <see cref="InFlight"/> returns afterward.</para>
/// </summary>
internal sealed class WriteGate
{
    private ImmutableArray<Entrance> _entrances = [];
    private volatile WritePause[] _pauses = [];

    public WriteGate() => OfTransactions = NewEntrance();

    /// <summary>The entrance of the transactions that the ports drive.</summary>
    public Entrance OfTransactions { get; }

    /// <summary>The <see cref="WritePausesActor"/>, once the node has started.</summary>
    public IActorRef Actor { get; set; } = ActorRefs.Nobody;

    /// <summary>Each coordinator has its own entrance, so that they do not compete for a lock.</summary>
    public Entrance NewEntrance()
    {
        var entrance = new Entrance(this);
        ImmutableInterlocked.Update(ref _entrances, all => all.Add(entrance));
        return entrance;
    }

    /// <summary>Only the actor calls this, and <see cref="Remove"/>.</summary>
    public void Add(WritePause pause) => _pauses = [.. _pauses, pause];

    public void Remove(WritePause pause)
    {
        _pauses = Array.FindAll(_pauses, other => other != pause);
        pause.End();
    }

    public List<WritePass> InFlight(BucketName bucket, TimeSpan now) =>
        [.. _entrances.SelectMany(entrance => entrance.Passes()).Where(pass => pass.Bucket == bucket && pass.IsOpenAt(now))];

    internal sealed class Entrance(WriteGate gate)
    {
        private readonly Lock _lock = new();

        /// <summary>In the order of arrival. Those that have ended are removed when they reach the head.</summary>
        private readonly Queue<WritePass> _passes = new();

        /// <summary>Lets a write begin and returns null, or returns the pause for which it must wait.</summary>
        /// <param name="pass">The write's pass.</param>
        /// <param name="request">The request, or null for a transaction.</param>
        /// <param name="now">The time on the scheduler's monotonic clock.</param>
        public WritePause? Enter(WritePass pass, ClientProtocol.ILeaderRequest? request, TimeSpan now)
        {
            lock (_lock)
            {
                foreach (var pause in gate._pauses)
                {
                    if (pause.Bucket == pass.Bucket && pause.Delays(request)) return pause;
                }
                while (_passes.TryPeek(out var oldest) && !oldest.IsOpenAt(now)) _passes.Dequeue();
                _passes.Enqueue(pass);
                return null;
            }
        }

        public WritePass[] Passes()
        {
            lock (_lock) return [.. _passes];
        }
    }
}
