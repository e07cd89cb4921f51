namespace KvStore.Core.Clocks;

/// <summary>
/// The clock whose stamps order the writes of all nodes for backups (docs/internals/cuts.md). Stamps and times are microseconds
/// since 1970. Not thread-safe.
/// <para>Invariants: (1) a stamp is at least every stamp that was read or adopted before; (2) stamps advance at the rate of the
/// given clock, also after it has stepped back or a stamp from the future was adopted.</para>
/// </summary>
internal sealed class StampClock
{
    /// <summary>The highest valid stamp. It leaves room to add any time.</summary>
    public const long Max = long.MaxValue / 2;

    private long _stamp;
    private long _wall;
    private long _lead;

    /// <summary>Returns the current stamp. Time alone changes it once in each step.</summary>
    public long Read(long wall, long step)
    {
        var now = Advance(wall);
        return _stamp = Math.Max(_stamp, now - (now % step));
    }

    /// <summary>Adopts a stamp however far ahead it is, because refusing it would order an effect before its cause.</summary>
    public void Adopt(long stamp, long wall)
    {
        var behind = stamp - Advance(wall);
        _lead += Math.Max(0, behind);
        _stamp = Math.Max(_stamp, stamp);
    }

    private long Advance(long wall)
    {
        _lead += Math.Max(0, _wall - wall);
        _wall = wall;
        return wall + _lead;
    }
}
