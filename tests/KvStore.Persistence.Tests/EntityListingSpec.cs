using System.Text;
using KvStore.Client.Journals;
using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Persistence.Tests;

public sealed class EntityListingSpec
{
    private static readonly JournalLayout Layout = new(Slices: 4, IndexesAll: true);
    private static readonly Key[] Ids = [.. Enumerable.Range(0, 150).Select(number => Key.Of($"{number}"))];

    /// <summary>Every second id has a head, and every third has snapshots.</summary>
    private static readonly byte[][] Rows =
    [
        .. Ids.Where((_, i) => i % 2 == 0).Select(JournalKeys.Head),
        .. Ids.Where((_, i) => i % 3 == 0).SelectMany(id => new[] { JournalKeys.Snapshot(id, 1), JournalKeys.Snapshot(id, 2) }),
    ];

    [Theory]
    [InlineData("", 1000)]
    [InlineData("", 7)]
    [InlineData("1", 1)]
    [InlineData("12", 3)]
    [InlineData("9", 3)]
    [InlineData("none", 3)]
    public async Task The_pages_list_each_id_once_also_if_it_has_only_snapshots(string prefix, int limit)
    {
        var start = Encoding.UTF8.GetBytes(prefix);
        var listing = new EntityListing(new JournalReader(BucketName.Default, Layout, Answer), start);
        var found = new List<Key>();
        for (byte[]? position = []; position is not null;)
        {
            (var page, position) = await listing.Page(position, limit);
            Assert.InRange(page.Count, 0, limit);
            found.AddRange(page.Select(one => one.Id));
        }
        var all = Ids.Where((_, i) => i % 2 == 0).Order().Concat(Ids.Where((_, i) => i % 6 == 3));
        Assert.Equal(all.Where(id => id.Span.StartsWith(start)), found);
    }

    /// <summary>Its pages end after three rows, as those with large rows do.</summary>
    private static Task<ReadOnlyMemory<byte>> Answer(SortedRequest request)
    {
        var reply = new FieldBuffer();
        var rows = Rows.Where(row => JournalKeys.Slice(Layout.SliceOf(JournalKeys.IdOf(row).Span)) == request.PartitionKey.Key)
            .Order(KeyOrder.Instance).ToList();
        if (request is ReadRange range)
        {
            rows.RemoveAll(row => !new RowRange(range.From, range.To!).Contains(row));
            foreach (var row in rows.Take(Math.Min(3, range.Limit)))
            {
                reply.Flag(true);
                reply.Bytes(row);
                reply.Bytes([]);
            }
            reply.Flag(false);
            reply.Flag(rows.Count > Math.Min(3, range.Limit));
        }
        else if (request is GetRows { SortKeys: var keys })
        {
            reply.Count(keys.Count);
            foreach (var exists in keys.Select(key => rows.Contains(key, KeyOrder.Instance)))
            {
                reply.Flag(exists);
                if (exists) reply.Bytes([]);
            }
        }
        return Task.FromResult(reply.Written);
    }
}
