using KvStore.Core.Identity;
using KvStore.Ports.Runtime;

namespace KvStore.Http.WebUi;

/// <summary>
/// Caches each member's latest report for all web UI clients of this node. Thread-safe.
/// <para>Invariants: (1) members are queried only when the web UI polls; (2) at most <see cref="MaxAsked"/> members are queried
/// per <see cref="Round"/>, however many clients and members there are; (3) a member has at most one query in flight.</para>
/// </summary>
/// <param name="ask">Gets a member's report, or null if it has none. Throws <see cref="TimeoutException"/> on a timeout.</param>
/// <param name="time">The clock.</param>
internal sealed class ReportCache(Func<NodeId, Task<object?>> ask, TimeProvider time)
{
    public const int MaxAsked = 12;

    /// <summary>
    /// The longest wait for reports. The web UI polls every second, so it shows an unresponsive node within two.
    /// </summary>
    public static readonly TimeSpan Round = TimeSpan.FromMilliseconds(700);

    private readonly Lock _gate = new();
    private Dictionary<NodeId, Entry> _entries = [];
    private Task _round = Task.CompletedTask;
    private long? _begun;

    /// <summary>Queries the focused member, and the members whose reports are oldest.</summary>
    public Task Refresh(IEnumerable<NodeId> members, NodeId focus)
    {
        lock (_gate)
        {
            if (_begun is { } begun && time.GetElapsedTime(begun) < Round) return _round;
            _begun = time.GetTimestamp();
            _entries = members.ToDictionary(member => member, member => _entries.GetValueOrDefault(member) ?? new Entry(member));
            var due = _entries.Values.Where(entry => !entry.IsOpen)
                .OrderBy(entry => entry.Node == focus ? long.MinValue : entry.AskedAt).Take(MaxAsked);
            return _round = Ask([.. due]);
        }
    }

    /// <summary>Returns the last report, and whether the member has since failed to reply within a round.</summary>
    public (object? Report, bool IsSilent) Of(NodeId member)
    {
        lock (_gate) return _entries.TryGetValue(member, out var entry) ? (entry.Report, entry.IsSilent) : default;
    }

    private async Task Ask(Entry[] due)
    {
        await Task.WhenAll(due.Select(Ask)).WaitAsync(Round, time).IgnoringFailure();
        lock (_gate)
        {
            foreach (var entry in due) entry.IsSilent |= entry.IsOpen;
        }
    }

    private async Task Ask(Entry entry)
    {
        entry.IsOpen = true;
        entry.AskedAt = time.GetTimestamp();
        try
        {
            var report = await ask(entry.Node);
            lock (_gate)
            {
                entry.Report = report;
                entry.IsSilent = false;
                entry.IsOpen = false;
            }
        }
        catch (TimeoutException)
        {
            lock (_gate)
            {
                entry.Report = null;
                entry.IsSilent = true;
                entry.IsOpen = false;
            }
        }
    }

    private sealed class Entry(NodeId node)
    {
        public NodeId Node => node;

        public object? Report { get; set; }

        public long AskedAt { get; set; } = -1;

        public bool IsOpen { get; set; }

        public bool IsSilent { get; set; }
    }
}
