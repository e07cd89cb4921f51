using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Keys;

/// <summary>
/// One key of an input file, with its target bucket and its values, newest last. A large object spans several consecutive
/// entries.
/// </summary>
internal sealed record ImportEntry(BucketName Bucket, IReadOnlyList<FileRow> Rows)
{
    private static readonly Comparer<ReadOnlyMemory<byte>> ByBytes = Comparer<ReadOnlyMemory<byte>>.Create(
        static (a, b) => a.Span.SequenceCompareTo(b.Span));

    private static readonly ReplicaOptions WriteLimits = new();

    /// <summary>The number of members in the object's earlier entries.</summary>
    public long MembersBefore { get; init; }

    public bool IsFirst => MembersBefore == 0;

    public bool IsLast { get; init; } = true;

    public long Bytes => Rows is [var only] ? only.Bytes : Rows.Sum(row => row.Bytes);

    /// <summary>Whether it is a whole key that can share a batch with others.</summary>
    public bool IsSmall => IsFirst && IsLast && Bytes <= ImportBatches.MaxKeyBytes;

    /// <summary>The length of the longest string, member name or member value.</summary>
    public int LargestValue => Rows is [{ Type: ObjectType.Bytes } only]
        ? only.Value.Length
        : Rows.Max(row => row.Type == ObjectType.Bytes
            ? row.Value.Length
            : row.Members.Select(member => Math.Max(member.Name.Length, member.Value.Length)).DefaultIfEmpty().Max());

    /// <summary>Whether an ordinary write to the bucket would give an expiry to a row that must have none.</summary>
    public bool OverridesTtlOf(BucketDefinition bucket) => bucket.DefaultTtl is not null && Rows.Any(row => row.IsPermanent);

    /// <summary>Whether ordinary writes can store its strings, given the cluster's limit on a value.</summary>
    public bool FitsWrites(int maxValueBytes) => LargestValue <= maxValueBytes && Rows.Count <= WriteLimits.MaxSiblings
        && (Rows.Count == 1 || Rows.Sum(row => (long)row.Value.Length) <= WriteLimits.MaxObjectBytes);

    /// <summary>
    /// Returns the rows that have not expired. If the latest sibling has, it follows them nevertheless, because Redis clients
    /// would otherwise read an earlier value.
    /// </summary>
    public List<FileRow> RowsToWrite(long now)
    {
        List<FileRow> rows = [.. Rows.Where(row => !HasExpired(row))];
        var hidesOthers = rows.Count > 0 && Rows[^1].Type == ObjectType.Bytes && HasExpired(Rows[^1]);
        if (hidesOthers) rows.Add(Rows[^1]);
        return rows;

        bool HasExpired(FileRow row)
        {
            if (row.ExpiresAt != 0 && row.ExpiresAt <= now) return true;
            var isWhole = IsFirst && IsLast;
            return isWhole && row.Members.Count > 0 && row.Members.All(member => member.IsExpiredAt(now));
        }
    }

    /// <summary>
    /// Builds the members. Of two with the same name, the later wins. A list element's position depends only on its index, so a
    /// retry does not duplicate it.
    /// </summary>
    public Members ToMembers()
    {
        var members = Rows.SelectMany(row => row.Members);
        if (Rows[0].Type == ObjectType.List)
            return Members.OfSorted(
                ObjectType.List,
                members.Select((element, i) => element with { Name = ListPosition.Of(MembersBefore + i, random: 0) }));
        var sorted = members.OrderBy(member => member.Name, ByBytes).ToList();
        return Members.OfSorted(
            Rows[0].Type,
            sorted.Where((member, i) => i + 1 == sorted.Count || !member.Name.Span.SequenceEqual(sorted[i + 1].Name.Span)));
    }
}
