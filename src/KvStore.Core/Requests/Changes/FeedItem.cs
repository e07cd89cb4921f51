using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Changes;

/// <summary>An event of a change feed, as the nodes produce it. Pure.</summary>
/// <param name="Kind">What it reports.</param>
/// <param name="Key">None for the beginning and the end of a snapshot.</param>
internal sealed record FeedItem(FeedEventKind Kind, Key Key = default)
{
    public ObjectType Type { get; init; }

    /// <summary>The expiry of the collection or of the latest value, in milliseconds since 1970; 0 for never.</summary>
    public long ExpiresAt { get; init; }

    /// <summary>The concurrent values of a string, the latest last.</summary>
    public IReadOnlyList<RestoredValue> Values { get; init; } = [];

    /// <summary>Whether a later value has expired, so that Redis clients see none of <see cref="Values"/>.</summary>
    public bool HasLatestExpired { get; init; }

    /// <summary>The written cells of a collection, in the order of their names.</summary>
    public IReadOnlyList<Member> Members { get; init; } = [];

    public IReadOnlyList<ReadOnlyMemory<byte>> Removed { get; init; } = [];

    /// <summary>Whether the next event has further members of the same collection, unless the key has been replaced.</summary>
    public bool HasMore { get; init; }

    /// <summary>Its approximate size.</summary>
    public long Bytes => Key.Length + Values.Sum(static value => (long)value.Bytes.Length)
        + Members.Sum(static member => (long)member.Name.Length + member.Value.Length + sizeof(long))
        + Removed.Sum(static name => (long)name.Length);

    /// <summary>
    /// Returns the event for a state that has no pages, or null for a collection that a restore is still writing.
    /// </summary>
    public static FeedItem? Of(Key key, SiblingSet state, BucketDefinition bucket, long now)
    {
        var shown = SiblingView.Shown(state, bucket.Conflicts, now);
        if (shown is []) return new FeedItem(FeedEventKind.Deleted, key);
        var item = new FeedItem(FeedEventKind.Value, key);
        if (shown is [{ Type: not ObjectType.Bytes } head])
        {
            if (RestoredPart.IsUnfinished(head.Request)) return null;
            var members = Objects.Members.Of(head.Type, state.Cells).From(0).Where(member => !member.IsExpiredAt(now));
            return item with { Type = head.Type, ExpiresAt = head.ExpiresAt, Members = [.. members] };
        }

        var values = shown.OrderBy(static version => (version.Timestamp.Value, version.Dot))
            .Select(static version => new RestoredValue(version.Value, version.ExpiresAt))
            .ToList();
        var hasLatestExpired = SiblingView.HasLatestExpired(state, now);
        return item with { Values = values, ExpiresAt = values[^1].ExpiresAt, HasLatestExpired = hasLatestExpired };
    }

    public static FeedItem Read(ref FieldReader reader)
    {
        var item = new FeedItem((FeedEventKind)reader.Count((long)FeedEventKind.SnapshotDone));
        if (item.Kind is FeedEventKind.Reset or FeedEventKind.SnapshotDone) return item;
        item = item with
        {
            Key = reader.Key(),
            Type = (ObjectType)reader.Count((long)ObjectTypes.Last),
            ExpiresAt = reader.Time(),
            HasLatestExpired = reader.Flag(),
            HasMore = reader.Flag(),
        };
        var values = new RestoredValue[reader.Items()];
        for (var i = 0; i < values.Length; i++) values[i] = new RestoredValue(reader.Bytes(), reader.Time());
        var members = new Member[reader.Items()];
        for (var i = 0; i < members.Length; i++)
            members[i] = new Member(reader.Bytes(), reader.Bytes()) { ExpiresAt = reader.Time() };
        var removed = new ReadOnlyMemory<byte>[reader.Items()];
        for (var i = 0; i < removed.Length; i++) removed[i] = reader.Bytes();
        return item with { Values = values, Members = members, Removed = removed };
    }

    public void Write(FieldBuffer fields)
    {
        fields.Count((long)Kind);
        if (Kind is FeedEventKind.Reset or FeedEventKind.SnapshotDone) return;
        fields.Bytes(Key.Span);
        fields.Count((long)Type);
        fields.Count(ExpiresAt);
        fields.Flag(HasLatestExpired);
        fields.Flag(HasMore);
        fields.Count(Values.Count);
        foreach (var value in Values)
        {
            fields.Bytes(value.Bytes.Span);
            fields.Count(value.ExpiresAt);
        }
        fields.Count(Members.Count);
        foreach (var member in Members)
        {
            fields.Bytes(member.Name.Span);
            fields.Bytes(member.Value.Span);
            fields.Count(member.ExpiresAt);
        }
        fields.Count(Removed.Count);
        foreach (var name in Removed) fields.Bytes(name.Span);
    }
}
