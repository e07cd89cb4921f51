namespace KvStore.Core.Causality;

/// <summary>
/// The events that a replica is known to have seen, for every key of its partition: those up to its watermarks, and its own. If
/// such a version is no longer stored, it was superseded or reaped, and a late copy is refused.
/// </summary>
/// <param name="Watermarks">For each incarnation, the counter up to which a completed exchange delivered every event.</param>
/// <param name="Own">The last dot that the replica minted; default if its current incarnation has minted none.</param>
internal readonly record struct SeenEvents(VersionVector Watermarks, Dot Own)
{
    /// <summary>The empty set of events.</summary>
    public static readonly SeenEvents None = new(VersionVector.Empty, default);

    /// <summary>Whether the event is among them.</summary>
    public bool Covers(Dot dot) =>
        (Own.Counter >= dot.Counter && Own.Incarnation == dot.Incarnation) || Watermarks.Covers(dot);

    /// <summary>Whether all events that a clock knows are among them.</summary>
    public bool Covers(VersionVector clock)
    {
        foreach (ref readonly var entry in clock.Entries)
        {
            if (!Covers(entry))
                return false;
        }

        return true;
    }
}
