namespace KvStore.Simulator.Expectations;

/// <summary>
/// Finds an acknowledged value that a read lacks although no write, delete or expiry explains that. Owner: the
/// <see cref="ValueChecker"/> of one key, which passes the reads in the order in which they ended.
/// <para>Invariants: (1) a replacement explains a loss only if it is itself shown, deleted or expired, so two writes cannot
/// excuse each other; (2) a write with an unknown outcome takes effect at most once.</para>
/// </summary>
internal sealed class LossChecker(Dictionary<string, PossibleWrite> writeOf, TimeSpan clockSkew, bool isLastWriterWins)
{
    /// <summary>The undecided writes that must have taken effect, to explain earlier reads.</summary>
    private readonly HashSet<PossibleWrite> _applied = [];

    /// <summary>The latest time at which the last of them can have done so.</summary>
    private TimeSpan _appliedBy = TimeSpan.MinValue;

    /// <param name="read">A call that had the majority.</param>
    /// <param name="shown">The writes whose values it found.</param>
    /// <param name="writes">The other writes that began before it ended.</param>
    /// <param name="hasAllSiblings">Whether it would have found concurrent versions too.</param>
    public Violation? Check(UserCall read, List<PossibleWrite> shown, List<PossibleWrite> writes, bool hasAllSiblings)
    {
        var survivors = writes.FindAll(
            write => write.Value is null || shown.Contains(write) || write.MayHaveExpiredBy(read.Ended));
        var explained = WithAllTheyHaveSeen(survivors);
        var overwrittenUntil = explained.Where(write => !write.IsUndecided && !write.Call.Request.ReplacesOnlyItsBasis)
            .Select(write => write.MadeBy).DefaultIfEmpty(TimeSpan.MinValue).Max();
        var hiders = survivors.FindAll(write => !hasAllSiblings && (write.Value is not null || isLastWriterWins));
        var missing = writes
            .Where(write => write.Value is not null && write.CountsFrom < read.Began && write.Call.Began > overwrittenUntil)
            .Where(write => !explained.Contains(write) && !hiders.Exists(hider => Hides(hider, write)))
            .MaxBy(write => write.Call.Began);
        if (missing is null) return null;
        if (missing.Call.Began - (hasAllSiblings ? TimeSpan.Zero : clockSkew) <= _appliedBy) return null;

        var late = survivors.Where(write => write.IsUndecided && !_applied.Contains(write))
            .FirstOrDefault(write => !write.Call.Request.ReplacesOnlyItsBasis || hiders.Contains(write));
        if (late is null)
            return new("lost write", $"lacks '{missing.Value}', which was acknowledged and not replaced", read, missing.Call);
        _applied.Add(late);
        _appliedBy = read.Ended;
        return null;
    }

    private static bool Hides(PossibleWrite hider, PossibleWrite write) =>
        !hider.IsUndecided && !write.MustReplace(hider) && hider.MayBeLaterThan(write);

    private HashSet<PossibleWrite> WithAllTheyHaveSeen(List<PossibleWrite> writes)
    {
        var all = new HashSet<PossibleWrite>();
        var pending = new Stack<PossibleWrite>(writes);
        while (pending.TryPop(out var write))
        {
            var isNew = all.Add(write);
            if (!isNew) continue;
            foreach (var value in write.Seen) pending.Push(writeOf[value]);
        }
        return all;
    }
}
