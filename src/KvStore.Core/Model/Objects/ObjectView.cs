using KvStore.Core.Causality;

namespace KvStore.Core.Objects;

/// <summary>
/// Presents a state with cells or totals to readers. The result does not depend on the time: an expired head still hides the
/// versions that it hid before.
/// </summary>
internal static class ObjectView
{
    /// <summary>
    /// Returns the visible content under the same clock: the head of an object with cells, or the strings, of which
    /// a counter is one. The latter is a plain state. The result is for readers only, and must never be merged.
    /// </summary>
    public static SiblingSet Flatten(SiblingSet state)
    {
        if (state.IsPlain) return state;
        if (HeadOf(state) is { } head) return SiblingSet.Wrap(state.Context, [head]);
        var counter = new Counter(state);
        if (counter.AsString() is { } count)
        {
            var beside = state.HeadCount > 1 ? Array.FindAll(state.Siblings.ToArray(), counter.IsBeside) : [];
            return SiblingSet.Wrap(state.Context, Including(count, Array.ConvertAll(beside, static one => one.With(null))));
        }
        Sibling[] strings = [.. state.Siblings.ToArray().Where(static one => one is { IsTotal: false, Type: ObjectType.Bytes })
            .Select(counter.Shown)];
        if (counter.WithoutBase() is { } increments) strings = Including(increments, strings);
        return SiblingSet.Of(state.Context, strings.Length > 0 ? strings : [Sibling.Tombstone(state.Siblings[0].Dot)]);
    }

    /// <summary>Returns the stamp that conditional operations compare. It differs after each change.</summary>
    public static ulong StampOf(SiblingSet state) => Flatten(state).Hash;

    /// <summary>
    /// Returns the head that makes the state an object with cells, or null. The latest choice of a type decides, and then that
    /// of an expiry. A tombstone hides nothing, because it has already removed the versions that it saw.
    /// </summary>
    public static Sibling? HeadOf(SiblingSet state)
    {
        Sibling? latest = null;
        foreach (var head in state.Siblings)
        {
            // A tombstone with an expiry is a string that a release before 0.3.0 emptied. Other replicas may still have its
            // bytes.
            var counts = head.Type == ObjectType.Bytes
                ? !head.IsTotal && (!head.IsTombstone || head.ExpiresAt != 0)
                : state.Cells.CountOf(head.Type) > 0;
            if (counts && (latest is null || TypeChosenAt(head, state) >= TypeChosenAt(latest, state))) latest = head;
        }
        foreach (var head in state.Siblings)
        {
            if (head.Type == latest?.Type && head.ExpirySetAt > latest.ExpirySetAt) latest = head;
        }
        return latest?.Type switch
        {
            ObjectType.Bytes => null,
            ObjectType.Hash => latest.WithFieldsEndingAt(state.Cells.FieldsEndAt),
            _ => latest,
        };
    }

    /// <summary>An increment confirms the type of its base, which has no timestamp in a new counter.</summary>
    private static HybridTimestamp TypeChosenAt(Sibling head, SiblingSet state)
    {
        var time = head.DecidedAt;
        if (!Counter.IsBase(head)) return time;
        foreach (var total in state.Siblings)
        {
            if (total.IsTotal && total.Timestamp > time) time = total.Timestamp;
        }
        return time;
    }

    private static Sibling[] Including(Sibling added, Sibling[] others) =>
        others is [] ? [added] : [.. others.Append(added).OrderBy(static one => one.Dot)];
}
