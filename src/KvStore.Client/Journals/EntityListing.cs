using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Client.Journals;

/// <summary>
/// Lists the persistence ids that begin with a prefix: first those with a head, in order, and then those that have only
/// snapshots, with the default head. An id that gets its first event meanwhile may be missed. Thread-safe.
/// </summary>
internal sealed class EntityListing(JournalReader journal, byte[] prefix)
{
    private const int MaxRounds = 16, SnapshotRows = 2048;

    /// <summary>Returns a page, which may be short or empty, and the position of the next; null after the last.</summary>
    /// <param name="position">Empty for the first page.</param>
    /// <param name="limit">The maximum number of ids.</param>
    public async Task<(List<(Key Id, JournalHead Head)> Ids, byte[]? Next)> Page(byte[] position, int limit)
    {
        var heads = RowRange.WithPrefix([JournalKeys.HeadArea, .. prefix]);
        var found = new List<(Key Id, JournalHead Head)>();
        var next = (byte[]?)KeyOrder.Max(position, heads.Begin);
        for (var round = 0; round < MaxRounds && found.Count < limit && next is not null; round++)
        {
            if (!heads.Contains(next))
            {
                next = await AddSnapshotOwners(KeyOrder.Max(next, [JournalKeys.SnapshotArea]), found, limit);
                continue;
            }
            var (rows, hasMore) = await Merged(heads with { Begin = next }, limit - found.Count);
            found.AddRange(rows.Select(row => (JournalKeys.IdOf(row.Key), JournalHead.Decode(row.Value))));
            next = hasMore ? [.. rows[^1].Key, 0] : heads.End;
        }
        return (found, next);
    }

    private async Task<byte[]?> AddSnapshotOwners(byte[] from, List<(Key Id, JournalHead Head)> found, int limit)
    {
        var (rows, hasMore) = await Merged(new RowRange(from, [JournalKeys.SnapshotArea + 1]), SnapshotRows);
        var ids = rows.Select(row => JournalKeys.IdOf(row.Key)).Distinct().Where(id => id.Span.StartsWith(prefix)).ToList();
        var listed = await Task.WhenAll(ids.GroupBy(journal.SliceOf).Select(async slice =>
            slice.Zip(await journal.Get(slice.Key, [.. slice.Select(JournalKeys.Head)]))
                .Where(pair => pair.Second is not null).Select(pair => pair.First)));
        foreach (var id in ids.Except(listed.SelectMany(slice => slice)))
        {
            found.Add((id, default));
            if (found.Count == limit) return AfterSnapshotsOf(id);
        }
        return hasMore ? AfterSnapshotsOf(JournalKeys.IdOf(rows[^1].Key)) : null;
    }

    /// <summary>Snapshots are ordered by the length of their ids first, so each length has one range with the prefix.</summary>
    private byte[] AfterSnapshotsOf(Key id)
    {
        if (id.Span.StartsWith(prefix)) return JournalKeys.Snapshot(id, ulong.MaxValue);
        var length = Math.Max(prefix.Length, id.Length + (id.Span.SequenceCompareTo(prefix) < 0 ? 0 : 1));
        return [JournalKeys.SnapshotArea, (byte)(length >> 8), (byte)(length & 0xFF), .. prefix];
    }

    /// <summary>Returns the first rows of a range in all slices, up to the key that each of them has reached.</summary>
    private async Task<(List<Row> Rows, bool HasMore)> Merged(RowRange range, int limit)
    {
        var slices = journal.Layout.Slices;
        var share = Math.Min(limit, limit / journal.Layout.Slices + 16);
        var pages = await Task.WhenAll(Enumerable.Range(0, slices).Select(
            slice => journal.Range(new ReadRange(journal.Slice(slice), range.Begin, range.End, Descending: false, share))));
        var reached = pages.Where(page => page.HasMore).Select(page => page.Rows[^1].Key).Min(KeyOrder.Instance);
        var rows = pages.SelectMany(page => page.Rows).OrderBy(row => row.Key, KeyOrder.Instance)
            .TakeWhile(row => reached is null || KeyOrder.Instance.Compare(row.Key, reached) <= 0).ToList();
        return ([.. rows.Take(limit)], reached is not null || rows.Count > limit);
    }
}
