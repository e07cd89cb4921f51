using KvStore.Core.Binary;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Changes;

/// <summary>
/// An entry of a node's change list. It says that the node has stored another state of a key, and has no value.
/// </summary>
/// <param name="Key">The key.</param>
/// <param name="Version">The hash of the state, or the version of a strong key; 0 if there is none.</param>
/// <param name="Members">The members that differ from the previous state; null if the whole key must be read.</param>
internal readonly record struct ChangeEntry(Key Key, ulong Version, IReadOnlyList<ReadOnlyMemory<byte>>? Members = null)
{
    /// <summary>A change of more members, or of longer names, names the whole key.</summary>
    public const int MaxMembers = 4096, MaxMemberBytes = 256 << 10;

    /// <summary>Returns the entry for a replica's store, or null if no reader needs one.</summary>
    /// <param name="key">The key.</param>
    /// <param name="before">The previous state; null if it was unreadable.</param>
    /// <param name="after">The new state.</param>
    /// <param name="cells">Its cells, before their changed pages were numbered.</param>
    /// <param name="now">The time in milliseconds since 1970.</param>
    public static ChangeEntry? OfStore(Key key, SiblingSet? before, SiblingSet after, CellMap cells, long now)
    {
        if (StagingKeys.Contains(key.Span) || before?.Hash == after.Hash) return null;
        if (after.IsEmpty) return before is not null && IsDeleted(before) ? null : new ChangeEntry(key, Version: 0);

        // A consumer has no members to change if it was told that the key is absent, or has not been told of it yet.
        var type = before is { Cells.IsLarge: true } ? TypeOfLiving(before, now) : null;
        var isSameCollection = type is not null && type == TypeOfLiving(after, now);
        return new ChangeEntry(key, after.Hash, isSameCollection ? MembersBetween(before!.Cells, cells, type!.Value) : null);
    }

    /// <summary>Returns the names of the members that differ, or null if the whole key must be read.</summary>
    public static List<ReadOnlyMemory<byte>>? MembersBetween(CellMap stored, CellMap changed, ObjectType type)
    {
        if (type is not (ObjectType.Hash or ObjectType.Set or ObjectType.SortedSet)) return null;
        try
        {
            var names = CellDifference.NamesOf(stored, changed, type, maxPages: 2 * MaxMembers);
            var isSmall = names is { Count: <= MaxMembers } && names.Sum(static name => (long)name.Length) <= MaxMemberBytes;
            return isSmall ? names : null;
        }
        catch (CellsException)
        {
            // The write does not need this page, and must not fail because of the feed.
            return null;
        }
    }

    /// <summary>Parses consecutive entries. Returns null if the bytes are malformed.</summary>
    public static List<ChangeEntry>? ReadAll(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var entries = new List<ChangeEntry>();
        while (reader.IsValid && !reader.IsDone)
        {
            var key = reader.Key();
            var version = reader.Hash();
            var members = reader.Flag() ? new ReadOnlyMemory<byte>[reader.Items()] : null;
            for (var i = 0; i < members?.Length; i++) members[i] = reader.Bytes();
            entries.Add(new ChangeEntry(key, version, members));
        }
        return reader.IsValid ? entries : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer(Key.Length + (2 * sizeof(ulong)));
        fields.Bytes(Key.Span);
        fields.Hash(Version);
        fields.Flag(Members is not null);
        if (Members is null) return fields.Written;
        fields.Count(Members.Count);
        foreach (var name in Members) fields.Bytes(name.Span);
        return fields.Written;
    }

    /// <summary>Returns a number that is the same for the entries that several nodes have made for one write.</summary>
    public ulong Identity() => StableHash.Of(Encode().Span);

    /// <summary>An expired value is not deleted yet: its removal is what tells a consumer.</summary>
    private static bool IsDeleted(SiblingSet state) =>
        Array.TrueForAll(ObjectView.Flatten(state).Siblings.ToArray(), static version => version.IsTombstone);

    private static ObjectType? TypeOfLiving(SiblingSet state, long now) =>
        ObjectView.HeadOf(state) is { } head && !head.IsDeadAt(now) && !RestoredPart.IsUnfinished(head.Request)
            ? head.Type
            : null;
}
