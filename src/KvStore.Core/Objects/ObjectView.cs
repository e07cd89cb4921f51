using KvStore.Core.Causality;

namespace KvStore.Core.Objects;

/// <summary>What a state with cells or totals is to a reader. It does not depend on the time: what is past its expiry still hides what it hid.</summary>
public static class ObjectView
{
    /// <summary>
    /// The same clock over what can be shown: the one head of an object with cells, a counter as one string, or the strings. In the last two cases it is a
    /// plain state, which every release reads. It is for readers, and is never merged.
    /// </summary>
    public static SiblingSet Flatten(SiblingSet state)
    {
        if (state.IsPlain) return state;
        if (HeadOf(state) is { } head) return SiblingSet.Of(state.Context, [head]);
        var counter = new Counter(state);
        if (counter is { Value: { } value, Latest: { } latest })
        {
            var shown = Sibling.OfValue(latest.Dot, Counter.TextOf(value));
            return SiblingSet.Of(state.Context, [shown.With(default, SiblingView.Latest(state)!.Timestamp, counter.Head?.ExpiresAt ?? 0)]);
        }
        Sibling[] strings = [.. state.Siblings.ToArray().Where(static one => one is { IsTotal: false, Type: ObjectType.Bytes }).Select(counter.Shown)];
        return SiblingSet.Of(state.Context, strings.Length > 0 ? strings : [Sibling.Tombstone(state.Siblings[0].Dot)]);
    }

    /// <summary>For a reader who knows plain states alone: an object that is past its time is a delete. Null for one that lives.</summary>
    public static SiblingSet? PlainAt(SiblingSet state, long wallMilliseconds) => Flatten(state) switch
    {
        { IsPlain: true } plain => plain,
        { Siblings: [var head] } when head.IsDeadAt(wallMilliseconds) => SiblingSet.Of(state.Context, [Sibling.Tombstone(head.Dot)]),
        _ => null,
    };

    /// <summary>What conditions compare: another number after each change, and the hash of what <see cref="PlainAt"/> shows.</summary>
    public static ulong StampOf(SiblingSet state) => Flatten(state).Hash;

    /// <summary>
    /// The head that makes the state an object with cells; null where it is none. The latest decides. A delete hides nothing: it has removed what it saw.
    /// </summary>
    public static Sibling? HeadOf(SiblingSet state)
    {
        Sibling? latest = null;
        foreach (var head in state.Siblings)
        {
            // A tombstone with an expiry is a string that a release before 0.3.0 has emptied. Other replicas may still have its bytes.
            var counts = head.Type == ObjectType.Bytes ? !head.IsTotal && (!head.IsTombstone || head.ExpiresAt != 0) : state.Cells.CountOf(head.Type) > 0;
            if (counts && (latest is null || head.DecidedAt >= latest.DecidedAt)) latest = head;
        }
        return latest?.Type == ObjectType.Bytes ? null : latest;
    }
}
