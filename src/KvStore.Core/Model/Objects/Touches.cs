using KvStore.Core.Causality;
using KvStore.Core.Cells;

namespace KvStore.Core.Objects;

/// <summary>
/// A <em>touch</em> changes the expiry of a version and keeps its dot. A concurrent write or delete that has seen the version
/// therefore still supersedes it. Of two touches, the later one wins.
/// </summary>
internal static class Touches
{
    /// <summary>Sets the expiry of a counter, or of all strings that have not expired. It removes hidden cells.</summary>
    /// <param name="held">The state.</param>
    /// <param name="clock">The result's clock, which needs a new dot before the result is stored.</param>
    /// <param name="expiresAt">The new expiry.</param>
    /// <param name="stamp">The time of the touch.</param>
    /// <param name="expiryTime">The time by which a string counts as expired.</param>
    public static SiblingSet Apply(SiblingSet held, VersionVector clock, long expiresAt, HybridTimestamp stamp, long expiryTime)
    {
        var counter = !held.IsPlain && new Counter(held) is { Value: not null } counted ? counted : null;
        var increments = held.IsPlain ? null : new Counter(held).WithoutBase();
        var showsTotals = counter is not null || increments?.IsDeadAt(expiryTime) == false;
        foreach (var sibling in held.Siblings) stamp = stamp.After(sibling.ExpirySetAt);
        var siblings = held.Siblings.ToArray();
        foreach (ref var sibling in siblings.AsSpan())
        {
            var isLive = sibling.IsTotal ? showsTotals
                : sibling == counter?.Head ? !sibling.IsTombstone
                : sibling.Type == ObjectType.Bytes && !sibling.IsDeadAt(expiryTime);
            if (isLive) sibling = sibling.WithExpiry(expiresAt, stamp);
        }
        return SiblingSet.Wrap(clock, siblings);
    }

    /// <summary>
    /// Returns a state with the same visible content and stamp, but without the times of touches, which a reply to a get does
    /// not carry. The result is for readers only, and must never be merged.
    /// </summary>
    public static SiblingSet Hide(SiblingSet state)
    {
        if (!HasAny(state)) return state;
        var shown = ObjectView.Flatten(state);
        var cells = shown.IsPlain ? CellMap.None
            : state.Cells.IsLarge ? state.Cells.With(change: null)
            : CellMap.Of(type => [.. state.Cells.All(type).Select(static cell => Cell.Of(cell.ToMember(), cell.Write))]);
        var siblings = shown.Siblings.ToArray();
        foreach (ref var sibling in siblings.AsSpan()) sibling = sibling.WithExpiry(sibling.ExpiresAt, HybridTimestamp.None);
        return SiblingSet.Wrap(state.Context, siblings).With(cells);
    }

    public static bool HasAny(SiblingSet state)
    {
        foreach (var sibling in state.Siblings)
        {
            if (sibling.TouchedAt != HybridTimestamp.None) return true;
        }
        var sent = state.Cells.IsLarge ? state.Cells.Change?.Written : state.Cells;
        return sent?.CountOf(ObjectType.Hash) > 0 && sent.All(ObjectType.Hash).Any(HasAny);
    }

    private static bool HasAny(Cell cell) =>
        cell.TouchedAt != HybridTimestamp.None || (cell.Earlier is { } earlier && HasAny(earlier));
}
