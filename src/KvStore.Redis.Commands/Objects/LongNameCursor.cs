using System.Security.Cryptography;
using KvStore.Core.Binary;
using KvStore.Core.Cells;
using KvStore.Redis.Commands.Calls;

namespace KvStore.Redis.Commands.Objects;

/// <summary>
/// Identifies the last member of a page in a bounded size, however long its name is. Immutable.
/// <para>Invariant: the next page skips no member. If the last one is not found, it repeats those with the same prefix.</para>
/// </summary>
/// <param name="Prefix">The first <see cref="PrefixBytes"/> of the name.</param>
/// <param name="Digest">The SHA-256 hash of the whole name.</param>
/// <param name="Score">The member's score if the pages are in score order; otherwise 0.</param>
/// <param name="Index">The member's index when the page was read, which is only a hint.</param>
internal sealed record LongNameCursor(ReadOnlyMemory<byte> Prefix, ReadOnlyMemory<byte> Digest, double Score, long Index)
{
    /// <summary>A longer name would not leave room for the key in a URL.</summary>
    public const int PrefixBytes = 1024;

    /// <summary>Precedes the cursor in <c>KV.MEMBERS</c>.</summary>
    public const string Keyword = "PREFIX";

    /// <summary>The size of the members that each of the three searches may read.</summary>
    private const int SearchBytes = 1024 * 1024;

    /// <summary>Returns the cursor of a page that is not the last.</summary>
    public static LongNameCursor After(MemberPage page, bool isByScore)
    {
        var last = page.Members[^1];
        return new LongNameCursor(
            last.Name[..PrefixBytes], SHA256.HashData(last.Name.Span), isByScore ? last.Score : 0, page.NextIndex - 1);
    }

    /// <summary>Returns null if the bytes are not a cursor.</summary>
    public static LongNameCursor? Parse(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        var cursor = new LongNameCursor(
            fields.Bytes(), fields.Bytes(), BitConverter.UInt64BitsToDouble(fields.Number()), fields.Count());
        return fields.IsDone && !double.IsNaN(cursor.Score) ? cursor : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        fields.Bytes(Prefix.Span);
        fields.Bytes(Digest.Span);
        fields.Number(BitConverter.DoubleToUInt64Bits(Score));
        fields.Count(Index);
        return fields.Written;
    }

    /// <summary>Returns the index at which the next page begins.</summary>
    public long NextIndexIn(ObjectDraft draft, PageOrder order)
    {
        var backwards = order == PageOrder.Highest;
        var all = new RankRange(0, draft.Ranks, IsByScore: order != PageOrder.Stored);
        var first = FirstIndexOfPrefix(draft, order);
        var hint = Math.Min(Index, draft.Ranks);

        // Additions move the member to a later index, and removals to an earlier one.
        var name = Find(draft, all.Limit(hint, -1, backwards), backwards)
            ?? Find(draft, all.Limit(0, hint, backwards), !backwards)
            ?? Find(draft, all.Limit(first, -1, backwards), backwards);
        return name is { } found ? MemberPages.IndexAfter(draft, order, Score, found.Span) : first;
    }

    private long FirstIndexOfPrefix(ObjectDraft draft, PageOrder order)
    {
        if (order != PageOrder.Highest) return MemberPages.IndexAfter(draft, order, Score, Prefix.Span);

        // In descending order, they follow the lowest name that is above all of them, if there is such a name.
        var above = Prefix.Span.TrimEnd(byte.MaxValue).ToArray();
        if (above.Length == 0) return 0;
        above[^1]++;
        return MemberPages.IndexAfter(draft, order, Score, above);
    }

    private ReadOnlyMemory<byte>? Find(ObjectDraft draft, RankRange ranks, bool backwards)
    {
        var bytes = 0L;
        foreach (var (name, value) in draft.Walk(ranks, backwards))
        {
            if (!name.Span.StartsWith(Prefix.Span)) break;
            if (Digest.Span.SequenceEqual(SHA256.HashData(name.Span))) return name;
            bytes += Cell.Overhead + name.Length + value.Length;
            if (bytes > SearchBytes) break;
        }
        return default;
    }
}
