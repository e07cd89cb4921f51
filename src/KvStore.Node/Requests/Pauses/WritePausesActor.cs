using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Wire;
using static KvStore.Wire.PauseProtocol;

namespace KvStore.Node.Pauses;

/// <summary>
/// /user/kv/pauses: begins and ends the pauses that the scripts of all nodes request here. It stores nothing. A pause that has
/// expired, or that a restart has ended, is reported as broken, and its script starts again.
/// <para>Invariant: a pause is reported as intact only if its bucket has not been emptied, and this node has had no contact with
/// a member that does not pause.</para>
/// </summary>
internal sealed class WritePausesActor : ReceiveActor, IWithTimers
{
    /// <summary>A pause ends this long after its last step, because its script's node may have failed.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(3);

    /// <summary>How often it looks whether the writes in flight have ended.</summary>
    private static readonly TimeSpan DrainInterval = TimeSpan.FromMilliseconds(2);

    private readonly RequestContext _context;
    private readonly Dictionary<RequestId, Entry> _entries = [];

    public WritePausesActor(RequestContext context)
    {
        _context = context;
        Receive<PauseWrites>(OnStep);
        Receive<Draining>(ReplyIfDrained);
        Receive<Expired>(expired => End(expired.Id));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(RequestContext context) => LocalProps.Of(() => new WritePausesActor(context));

    protected override void PostStop()
    {
        foreach (var entry in _entries.Values) _context.Writes.Remove(entry.Pause);
    }

    private void OnStep(PauseWrites step)
    {
        if (step.Step == Step.Begin && !_entries.ContainsKey(step.Id)) Begin(step);
        var isIntact = IsIntact(step);
        if (!isIntact || step.Step == Step.End)
        {
            End(step.Id);
            Sender.Tell(new PauseChecked(isIntact));
            return;
        }

        var expired = new Expired(step.Id);
        Timers.StartSingleTimer(expired, expired, Lifetime);
        if (step.Step == Step.Renew)
        {
            Sender.Tell(new PauseChecked(IsIntact: true));
            return;
        }

        _entries[step.Id].Pause.Add(step.Pattern);
        ReplyIfDrained(new Draining(step, Sender, _context.Writes.InFlight(step.Bucket, _context.Alarms.Now)));
    }

    private void Begin(PauseWrites step)
    {
        var pause = new WritePause(step.Bucket);
        _entries[step.Id] = new Entry(pause, BucketEpochOf(step), LinkChangesOf(step));
        _context.Writes.Add(pause);
    }

    private void End(RequestId id)
    {
        Timers.Cancel(new Expired(id));
        if (_entries.Remove(id, out var entry)) _context.Writes.Remove(entry.Pause);
    }

    private void ReplyIfDrained(Draining draining)
    {
        var now = _context.Alarms.Now;
        draining.Writes.RemoveAll(write => !write.IsOpenAt(now));
        var isIntact = IsIntact(draining.Step);
        if (isIntact && draining.Writes.Count > 0) Timers.StartSingleTimer(draining.Step.Id, draining, DrainInterval);
        else draining.Asker.Tell(new PauseChecked(isIntact));
    }

    private bool IsIntact(PauseWrites step)
    {
        if (!_entries.TryGetValue(step.Id, out var entry) || entry.BucketEpoch != BucketEpochOf(step)) return false;

        // The script's node cannot reach such a member, but its clients can still write through this one.
        var reachesOthers = OthersOf(step).Any(_context.IsRoutable);
        return !reachesOthers && entry.LinkChanges == LinkChangesOf(step);
    }

    private RingEpoch? BucketEpochOf(PauseWrites step) => _context.Ring.Buckets.Find(step.Bucket)?.CreatedAt;

    private int LinkChangesOf(PauseWrites step) => OthersOf(step).Sum(_context.Peers.ChangesOf);

    private IEnumerable<NodeId> OthersOf(PauseWrites step) =>
        _context.Ring.Members.Select(static member => member.Id).Except(step.Nodes);

    /// <summary>A pause, with the state of its bucket and of the links to the other members when it began.</summary>
    private sealed record Entry(WritePause Pause, RingEpoch? BucketEpoch, int LinkChanges);

    /// <summary>A step whose reply waits for the writes that were in flight when it arrived.</summary>
    private sealed record Draining(PauseWrites Step, IActorRef Asker, List<WritePass> Writes) : ILocalMessage;

    private sealed record Expired(RequestId Id) : ILocalMessage;
}
