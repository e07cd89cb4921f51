using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.SortedRows;
using KvStore.Core.Tests.PartitionLogs;

namespace KvStore.Core.Tests.Strong;

public sealed class SortedRowsSpec
{
    private static readonly BucketKey Table = LogWorld.KeyOf("t");

    private readonly StrongRows _rows = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_range_is_read_in_pages_and_stays_within_its_partition_key(bool descending)
    {
        byte[][] keys = [[], [0], [0, 0], [1], [1, 0xFF], [2], [0xFF], [0xFF, 0xFF]];
        foreach (var name in (string[])["s", "t", "t\0", "u"])
            _rows.Ask(new WriteRows(LogWorld.KeyOf(name), [], [.. keys.Select(key => new SortedRow(key, [.. key, 7]))]));
        var read = new List<byte[]>();
        var request = new ReadRange(Table, From: [], To: null, descending, Limit: 3);
        for (var hasMore = true; hasMore;)
        {
            (var rows, hasMore) = ReadRange.ReadReply(_rows.Ask(request));
            Assert.All(rows, row => Assert.Equal([.. row.Key, 7], row.Value.ToArray()));
            read.AddRange(rows.Select(row => row.Key));
            request = descending ? request with { To = read[^1] } : request with { From = [.. read[^1], 0] };
        }
        Assert.Equal(descending ? Enumerable.Reverse(keys) : keys, read);
    }

    [Fact]
    public void A_page_ends_at_its_size_limit()
    {
        _rows.Ask(new WriteRows(Table, [], [.. Enumerable.Range(0, 5).Select(i => new SortedRow([(byte)i], new byte[400_000]))]));
        var (rows, hasMore) = ReadRange.ReadReply(_rows.Ask(new ReadRange(Table, [], null, Descending: false, Limit: 100)));
        Assert.Equal((3, true), (rows.Count, hasMore));
    }

    [Fact]
    public void A_batch_changes_all_rows_or_names_the_condition_that_failed()
    {
        Assert.Equal((WriteOutcome.Written, 0), Write([new([1], null)], [new([1], [10]), new([2], [])]));
        Assert.Equal((WriteOutcome.ConditionFailed, 1), Write([new([1], [10]), new([2], null)], [new([1], null)]));
        Assert.Equal((WriteOutcome.ConditionFailed, 0), Write([new([3], [])], [new([1], null)]));
        Assert.Equal([[10], [], null], GetRows.ReadReply(_rows.Ask(new GetRows(Table, [[1], [2], [3]]))));
        Assert.Equal((WriteOutcome.Written, 0), Write([new([1], [10]), new([2], [])], [new([1], null), new([3], [30])]));
        Assert.Equal([null, [], [30]], GetRows.ReadReply(_rows.Ask(new GetRows(Table, [[1], [2], [3]]))));
    }

    [Fact]
    public void A_repeated_batch_gets_its_first_outcome()
    {
        var request = new WriteRows(Table, [new([1], null)], [new([1], [10])]);
        var identity = new CallIdentity(new RequestId(1, 1), 0);
        _rows.Ask(request, identity);
        Assert.Equal((WriteOutcome.Written, 0), WriteRows.ReadReply(_rows.Ask(request, identity with { IsRepeat = true })));
        Assert.Empty(_rows.Written);
    }

    [Fact]
    public void A_full_outbox_refuses_only_batches_with_deferred_changes()
    {
        var change = new SortedRow([1], new byte[SortedRequest.MaxValueBytes]);
        var request = new WriteRows(Table, [], []) { Deferred = [(Key.Of("elsewhere"), change)] };
        var outcomes = Enumerable.Range(0, 9).Select(_ => WriteRows.ReadReply(_rows.Ask(request)).Outcome).ToList();
        Assert.Equal([.. Enumerable.Repeat(WriteOutcome.Written, 8), WriteOutcome.OutboxFull], outcomes);
        Assert.Equal((WriteOutcome.Written, 0), Write([], [new([1], [1])]));
    }

    [Fact]
    public void A_request_beyond_the_limits_or_cut_short_is_not_decoded()
    {
        Assert.Null(RowRequest.Decode(new GetRows(Table, [new byte[SortedRequest.MaxSortKeyBytes + 1]]).Encode()));
        Assert.Null(
            RowRequest.Decode(new GetRows(Table, [.. Enumerable.Repeat(new byte[1], SortedRequest.MaxRows + 1)]).Encode()));
        var bytes = new WriteRows(
            Table, [new([1], [2])], [new([3], null)]) { Deferred = [(Key.Of("k"), new([4], [5]))] }.Encode();
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Null(RowRequest.Decode(bytes[..length])));
    }

    [Fact]
    public void A_write_that_was_routed_before_its_bucket_was_emptied_brings_back_no_row()
    {
        var write = new WriteRows(Table, [], [new([1], [10])]);
        var delayed = new CallIdentity(new RequestId(1, 1), Settled: 0) { SentAt = _rows.Ring.Epoch };
        _rows.Run(write, delayed with { IsRepeat = true });
        Assert.Null(RingSteps.ChangeBucket(_rows.Ring, new BucketChange.Empty(Table.Bucket), out var emptied));
        _rows.Ring = emptied!;

        Assert.Equal(LogResult.NotDone(CommandFailure.StaleRing), _rows.Run(write, delayed));
        Assert.Empty(_rows.Written);
        Assert.Equal(RequestResult.Done, _rows.Run(new GetRows(Table, [[1]]), delayed).Status);
        Assert.Equal(RequestResult.Done, _rows.Run(write, delayed with { SentAt = _rows.Ring.Epoch }).Status);
    }

    private (WriteOutcome, int) Write(SortedRow[] conditions, SortedRow[] changes) =>
        WriteRows.ReadReply(_rows.Ask(new WriteRows(Table, conditions, changes)));
}
