using KvStore.Core.Clocks;
using KvStore.Storage;
using KvStore.Storage.Commits;

namespace KvStore.Data;

/// <summary>
/// A node's stamps: those that its messages carry, and the marks in its commit log. It has no timer, so an idle node writes
/// nothing. Owned by the data set. Thread-safe, and only <see cref="UseClock"/> waits for the disk.
/// <para>Invariants: (1) a write follows a mark at or above every stamp adopted before it; (2) a message carries a stamp at or
/// above every mark logged before it; (3) marks ascend, also across restarts.</para>
/// </summary>
internal sealed class CutMarks(LsmStore store) : ILogMarker
{
    /// <summary>In microseconds. The fine step is the precision of a restore, and is used only during a backup.</summary>
    private const long FineStep = 1_000, CoarseStep = 100_000;

    private readonly Lock _lock = new();
    private readonly StampClock _clock = new();
    private Func<DateTimeOffset>? _now;
    private volatile bool _hasBegun;

    // Guarded by the engine's lock.
    private long _due;
    private long _logged;

    /// <summary>Whether the node stamps its messages and writes, which it does once it has a ring.</summary>
    public bool HasBegun => _hasBegun;

    /// <summary>Gives marks their time instead of the stamps' clock, in milliseconds since 1970.</summary>
    public Func<long>? CorrectedTime { get; set; }

    /// <summary>Sets the stamps' clock, and continues above the last mark. Call it once, before the data set is shared.</summary>
    public void UseClock(Func<DateTimeOffset> now)
    {
        _now = now;
        store.Feed.MarkWith(this);
        try
        {
            if (CutMark.LastOf(store) is { } last) Adopt(last.Stamp + 1);
        }
        catch (CorruptionException)
        {
            // The next marks might be below a seal, so no backup may continue with them.
            store.Feed.Retention.Remove(static _ => true);
        }
    }

    public void Begin() => Adopt(1);

    /// <summary>Adopts the stamp of a message, or ignores 0. After the first, this node stamps too.</summary>
    public void Adopt(long stamp)
    {
        if (stamp == 0 || _now is not { } now) return;
        lock (_lock) _clock.Adopt(stamp, MicrosecondsOf(now()));
        _hasBegun = true;
    }

    /// <summary>Returns the stamp for a message; 0 for none.</summary>
    public long Stamp()
    {
        if (!_hasBegun) return 0;
        lock (_lock) return _clock.Read(MicrosecondsOf(_now!()), store.Feed.Retention.HasReaders ? FineStep : CoarseStep);
    }

    public CutMark Read() => MarkOf(Stamp());

    public static long MicrosecondsOf(DateTimeOffset time) =>
        (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    bool ILogMarker.IsDue(out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        _due = Stamp();
        key = DataKeys.Mark;
        value = _due > _logged ? MarkOf(_due).ToBytes() : null;
        return !value.IsEmpty;
    }

    void ILogMarker.OnLogged() => _logged = _due;

    private CutMark MarkOf(long stamp) => new(stamp, CutMark.TimeOf(CorrectedTime?.Invoke()) ?? _now?.Invoke() ?? default);
}
