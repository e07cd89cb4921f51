using KvStore.Core.Identity;
using KvStore.Core.Overload;
using KvStore.Node.Calls;
using KvStore.Node.Memory;

namespace KvStore.Node.Overload;

/// <summary>
/// What the commands that run on a node share, whichever ports they come from: slots, processor time and memory. A command takes
/// its part through a <see cref="LeaderTicket"/>. Thread-safe.
/// <para>Invariant: a ticket that is never released, because its actor has failed, holds nothing after its deadline that another
/// command needs.</para>
/// </summary>
/// <param name="memory">The node's memory.</param>
/// <param name="maxCommands">The limit on the commands at this node's leaders and logs.</param>
/// <param name="threads">The number of costly commands that should run at the same time.</param>
internal sealed class LeaderGate(RequestMemory memory, int maxCommands = int.MaxValue, int threads = 1)
{
    /// <summary>The limit on the large values in use, for commands that can wait at their ports.</summary>
    public const int MaxValueBytes = 4 << 20;

    private readonly HashSet<LeaderTicket> _holders = [];
    private readonly Dictionary<BucketKey, (int Bytes, int Commands)> _values = [];
    private long _valueBytes;

    public RequestMemory Memory => memory;

    public RequestCapacity Slots { get; } = new(maxCommands);

    public CommandMeter Meter { get; } = new(threads);

    /// <summary>Guards the tickets' charges. A ticket holds it while it uses the internal members below.</summary>
    internal Lock Lock { get; } = new();

    /// <summary>The keys whose new values are charged to a ticket.</summary>
    internal HashSet<BucketKey> WrittenKeys { get; } = [];

    /// <summary>Whether a command has been admitted for the key's large value.</summary>
    public bool IsInUse(BucketKey key)
    {
        lock (Lock) return _values.ContainsKey(key);
    }

    internal void AddHolder(LeaderTicket ticket) => _holders.Add(ticket);

    internal void RemoveHolder(LeaderTicket ticket) => _holders.Remove(ticket);

    /// <summary>Makes room for a ticket that has lacked it.</summary>
    internal void ReleaseOverdue(LeaderTicket needy, TimeSpan now)
    {
        var overdue = _holders.Where(holder => holder.Deadline < now && holder != needy).ToList();
        foreach (var holder in overdue) holder.Release();
    }

    /// <summary>A value counts once, because its commands run in batches. One value always fits, however large it is.</summary>
    internal bool HasRoomForValue(BucketKey key, int bytes, long limit) =>
        _values.Count == 0 || _values.ContainsKey(key) || _valueBytes + bytes <= limit;

    internal void BeginUse(BucketKey key, int bytes)
    {
        var use = _values.GetValueOrDefault(key, (Bytes: bytes, Commands: 0));
        if (use.Commands == 0) _valueBytes += bytes;
        _values[key] = use with { Commands = use.Commands + 1 };
    }

    internal void EndUse(BucketKey key)
    {
        var use = _values[key];
        if (use.Commands > 1)
        {
            _values[key] = use with { Commands = use.Commands - 1 };
            return;
        }
        _values.Remove(key);
        _valueBytes -= use.Bytes;
    }
}
