using System.Diagnostics;
using KvStore.Core.Calls;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands;

/// <summary>A command's change to a key. A closed set, so that the code that stores changes handles every case.</summary>
internal abstract record Change
{
    private Change()
    {
    }

    public static readonly Change Deletion = new Delete();

    /// <summary>Whether a value that is written without an expiry is exempt from its bucket's default time to live.</summary>
    public bool IsPermanent { get; init; }

    /// <summary>The length of the longest value or member name that the change writes, in bytes.</summary>
    internal int Longest => this switch { Put put => put.Value.Length, PutMembers put => put.Members.Longest, _ => 0 };

    /// <summary>Returns the change after which no reader sees a value, or null if none can see one now.</summary>
    internal static Change? DeletionOf(KeyValue current) => current.MayBeSeen ? Deletion : null;

    /// <summary>Returns a change that writes another key's value, expiry and siblings.</summary>
    /// <param name="current">The other key's value.</param>
    /// <param name="isRename">Whether the same command deletes the other key.</param>
    internal static Change CopyOf(KeyValue current, bool isRename = false) => current.Members is { } members
        ? new PutMembers(members, current.ExpiresAt) { IsPermanent = current.IsPermanent, IsRename = isRename }
        : Update(current, current.Bytes) with { Earlier = current.Earlier };

    /// <summary>Returns a change that writes a string, and keeps the key's expiry or its lack of one.</summary>
    internal static Put Update(KeyValue current, ReadOnlyMemory<byte> value) =>
        new(value, current.ExpiresAt) { IsPermanent = current.IsPermanent };

    /// <summary>Returns the key's value after the change.</summary>
    public KeyValue After(KeyValue before) => this switch
    {
        Put put => new KeyValue(true, put.Value, put.ExpiresAt, before.NextVersion)
        {
            History = put.Added is not { } added ? ValueHistory.Replaced
                : (before.Exists && before.ExpiresAt == put.ExpiresAt ? before.History : ValueHistory.Replaced).Plus(added),
            Earlier = put.Earlier,
            AwaitsDefaultExpiry = put.ExpiresAt == 0 && !IsPermanent,
        },
        PutMembers { Members.Count: > 0 } put => KeyValue.Of(put.MembersAfter(before), put.ExpiresAt) with
        {
            Version = before.NextVersion,
            AwaitsDefaultExpiry = put.ExpiresAt == 0 && !IsPermanent,
        },
        Expire expire => before with
        {
            ExpiresAt = expire.At,
            Earlier = before.Earlier?.WithExpiry(expire.At),
            Version = before.NextVersion,
            AwaitsDefaultExpiry = false,
        },
        Delete or PutMembers => before.Emptied() with { Version = before.NextVersion },
        _ => throw new UnreachableException(),
    };

    /// <summary>Replaces the key's content with a string.</summary>
    /// <param name="Value">The string.</param>
    /// <param name="ExpiresAt">The expiry in Unix milliseconds, or 0 for none.</param>
    public sealed record Put(ReadOnlyMemory<byte> Value, long ExpiresAt = 0) : Change
    {
        /// <summary>The increment, if the value is the result of adding to the previous number.</summary>
        public long? Added { get; init; }

        /// <summary>The siblings that a moved or copied string brings along.</summary>
        public EarlierSiblings? Earlier { get; init; }
    }

    /// <summary>
    /// Sets the key's members, or deletes the key if there are none. If they derive from the key's current members, only the
    /// modified ones are written. Otherwise they replace its content.
    /// </summary>
    /// <param name="Members">All of the key's members.</param>
    /// <param name="ExpiresAt">The expiry in Unix milliseconds, or 0 for none.</param>
    public sealed record PutMembers(Members Members, long ExpiresAt = 0) : Change
    {
        /// <summary>Whether the same command deletes the members' former key, so that they may keep their pages.</summary>
        public bool IsRename { get; init; }

        /// <summary>Two keys must never share pages, so the large object of another key is otherwise written in full.</summary>
        internal Members MembersAfter(KeyValue before)
        {
            var isOfOtherKey = Members.Origin is { IsLarge: true } origin && origin != before.Members?.Origin;
            return isOfOtherKey && !IsRename ? Members.AsCopy() : Members;
        }
    }

    /// <summary>Changes the expiry and keeps the value.</summary>
    /// <param name="At">The expiry in Unix milliseconds, or 0 for none.</param>
    public sealed record Expire(long At) : Change;

    /// <summary>Deletes the key.</summary>
    public sealed record Delete : Change;
}
