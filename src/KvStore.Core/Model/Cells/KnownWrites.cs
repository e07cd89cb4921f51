using KvStore.Core.Causality;

namespace KvStore.Core.Cells;

/// <summary>
/// The writes that one side of a merge has seen, according to its object's clock and its partition's seen events.
/// </summary>
internal readonly record struct KnownWrites(VersionVector Clock, SeenEvents Seen)
{
    public bool Covers(Dot dot) => Clock.Covers(dot) || Seen.Covers(dot);

    public bool Covers(VersionVector clock)
    {
        foreach (var entry in clock.Entries)
        {
            if (!Covers(entry)) return false;
        }
        return true;
    }
}
