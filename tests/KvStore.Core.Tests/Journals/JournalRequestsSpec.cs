using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.SortedRows;

namespace KvStore.Core.Tests.Journals;

public sealed class JournalRequestsSpec
{
    private static readonly Key Id = Key.Of("id");
    private static readonly BucketKey Slice = JournalRows.SliceOf(Id);
    private static readonly SnapshotCriteria Any = new(0, long.MaxValue, 0, long.MaxValue);

    private readonly JournalRows _rows = new();

    [Fact]
    public void A_claim_fences_another_source_and_the_earlier_writes_of_its_own()
    {
        Assert.Equal((AppendOutcome.Done, 1), Append(new(1, 1), 1));
        Assert.Equal((AppendOutcome.Done, 1), _rows.Write(JournalWrite.Claim(Id, new(2, 5))));
        Assert.Equal((AppendOutcome.Fenced, 1), Append(new(1, 2), 2));
        Assert.Equal((AppendOutcome.Fenced, 1), Append(new(2, 4), 2));
        Assert.Equal((AppendOutcome.Done, 2), Append(new(2, 6), 2));
    }

    [Theory]
    [InlineData(true, 3UL)]
    [InlineData(false, 3UL)]
    [InlineData(true, 1UL)]
    [InlineData(false, 1UL)]
    public void A_late_claim_does_not_fence_a_later_recovery(bool isDuplicate, ulong laterSource)
    {
        Append(new(1, 1), 1);
        var late = NextClaim(new(2, 1));
        if (isDuplicate) _rows.Write(late);
        _rows.Write(NextClaim(new(laterSource, 2)));
        Assert.Equal((AppendOutcome.Superseded, 1), _rows.Write(late));
        Assert.Equal((AppendOutcome.Fenced, 1), Append(new(2, 2), 2));
        Assert.Equal((AppendOutcome.Done, 2), Append(new(laterSource, 3), 2));
    }

    [Fact]
    public void A_late_claim_of_an_unknown_id_does_not_fence_its_first_writer()
    {
        var late = NextClaim(new(2, 1));
        Append(new(1, 1), 1);
        _rows.Write(late);
        Assert.Equal((AppendOutcome.Done, 2), Append(new(1, 2), 2));
    }

    [Fact]
    public void The_appends_of_a_stale_writer_do_not_supersede_a_claim()
    {
        Append(new(1, 1), 1);
        var claim = NextClaim(new(2, 1));
        Append(new(1, 2), 2);
        Assert.Equal((AppendOutcome.Done, 2), _rows.Write(claim));
        Assert.Equal((AppendOutcome.Fenced, 2), Append(new(1, 3), 3));
    }

    [Fact]
    public void A_claim_of_an_unknown_id_stores_nothing_and_only_one_first_write_wins()
    {
        Assert.Equal((AppendOutcome.Done, 0), _rows.Write(JournalWrite.Claim(Id, new(1, 1))));
        Assert.Empty(_rows.Kinds());
        Assert.Equal((AppendOutcome.Done, 1), Append(new(2, 1), 1));
        Assert.Equal((AppendOutcome.Fenced, 1), Append(new(1, 2), 1));
    }

    [Fact]
    public void A_stale_writer_of_the_same_source_cannot_get_ahead_through_rejected_events()
    {
        Append(new(1, 1), 1);
        Assert.Equal((AppendOutcome.Done, 2), _rows.Write(new JournalWrite(Id, new(1, 2), First: 2, Last: 2, [])));
        Assert.Equal((AppendOutcome.Conflict, 2), Append(new(1, 3), 2));
    }

    [Fact]
    public void A_long_delete_proceeds_in_pages_and_keeps_the_highest_number()
    {
        for (var number = 1; number <= 5; number++) Append(new(1, (ulong)number), number, bytes: 1 << 20);
        var outcomes = Enumerable.Range(0, 3)
            .Select(_ => DeleteEvents.ReadReply(_rows.Ask(new DeleteEvents(Slice, true, Id, 5))));
        Assert.Equal([DeleteOutcome.Partial, DeleteOutcome.Partial, DeleteOutcome.Complete], outcomes);
        Assert.Empty(_rows.Events());
        Assert.Equal((AppendOutcome.Done, 5), _rows.Write(JournalWrite.Claim(Id, new(2, 1))));
    }

    [Fact]
    public void Consecutive_appends_to_one_id_are_combined_up_to_a_cost()
    {
        JournalWrite Of(string id, long number) => new(Key.Of(id), default, number, number, [new(number, [], new byte[1000])]);
        var combined = JournalWrite.Combine([Of("a", 1), Of("a", 2), Of("a", 3), Of("b", 4), Of("b", 4)], 2 * Of("a", 1).Cost);
        Assert.Equal(
            [(1, 2, 2), (3, 3, 1), (4, 4, 1), (4, 4, 1)], combined.Select(one => (one.First, one.Last, one.Events.Count)));
    }

    [Fact]
    public void A_snapshot_exists_only_with_its_last_part_and_replaces_one_with_its_number()
    {
        var first = new SnapshotHeader(7, 1, new(1, 1), Parts: 1);
        var second = new SnapshotHeader(7, 2, new(1, 2), Parts: 3);
        Assert.True(Put(first, 0) && Put(second, 0) && Put(second, 1) && Put(second, 0));
        Assert.Equal(first, Find());
        Assert.True(Put(second, 2) && Put(second, 0));
        Assert.False(Put(first, 0));
        Assert.Equal((second, "ppps"), (Find(), _rows.Kinds()));
    }

    [Fact]
    public void An_abandoned_upload_is_removed_by_the_next_one_or_by_a_delete()
    {
        var dead = new SnapshotHeader(7, 1, new(1, 1), Parts: 3);
        var next = new SnapshotHeader(8, 2, new(2, 1), Parts: 2);
        Assert.True(Put(dead, 0) && Put(dead, 1) && Put(next, 0));
        Assert.False(Put(dead, 2));
        Assert.Equal("pu", _rows.Kinds());
        Assert.Equal(DeleteOutcome.Complete, RemoveSnapshots.ReadReply(_rows.Ask(new RemoveSnapshots(Slice, Id, Any))));
        Assert.Equal("d", _rows.Kinds());
    }

    [Fact]
    public void A_late_duplicate_of_a_save_does_not_bring_back_a_deleted_snapshot()
    {
        var late = Save(new SnapshotHeader(7, 1, new(1, 1), Parts: 1), removals: 0);
        var removal = new RemoveSnapshots(Slice, Id, Any with { MaxSequenceNr = 7 }) { Fence = new(Source: 2) };
        Assert.True(PutSnapshotPart.ReadReply(_rows.Ask(late)));
        _rows.Ask(removal);

        Assert.False(PutSnapshotPart.ReadReply(_rows.Ask(late)));
        Assert.Null(Find());

        _rows.Ask(removal);
        Assert.True(PutSnapshotPart.ReadReply(_rows.Ask(Save(new SnapshotHeader(8, 2, new(1, 2), Parts: 1), removals: 1))));

        static PutSnapshotPart Save(SnapshotHeader header, long removals) =>
            new(Slice, Id, header, Part: 0, new byte[1]) { Fence = new(header.Upload.Source, removals) };
    }

    [Theory]
    [InlineData(ClusterVersion.V6, "h")]
    [InlineData(ClusterVersion.V7, "dh")]
    public void The_plugin_of_release_0_5_0_saves_and_deletes_without_a_fence(int level, string rowsLeft)
    {
        var rows = new JournalRows(level);
        rows.Write(new JournalWrite(Id, new(1, 1), 1, 1, [new JournalEvent(1, [], default)]));

        Assert.True(PutSnapshotPart.ReadReply(rows.Ask(new PutSnapshotPart(Slice, Id, new(1, 1, new(2, 1), 1), 0, new byte[1]))));
        Assert.Equal([0], rows.Ask(new RemoveSnapshots(Slice, Id, Any)).ToArray());
        Assert.Equal([0], rows.Ask(new DeleteEvents(Slice, true, Id, 1)).ToArray());
        Assert.Equal(rowsLeft, string.Concat(rows.Kinds().Where(kind => kind is 'd' or 'e' or 'h' or 'p' or 's')));
    }

    [Theory]
    [InlineData("format=1 slices=16 all-events=on", true)]
    [InlineData("format=1 slices=1 all-events=off restoring=1800000000000/a b", true)]
    [InlineData("format=2 slices=16 all-events=on", false)]
    [InlineData("format=1 slices=12 all-events=on", false)]
    [InlineData("format=1 slices=256 all-events=on", false)]
    public void A_layout_is_read_only_in_its_own_format(string text, bool isValid)
    {
        var bytes = System.Text.Encoding.UTF8.GetBytes(text);
        Assert.Equal(isValid ? bytes : null, JournalLayout.Parse(bytes)?.Encode());
    }

    [Fact]
    public void The_shard_of_a_persistence_id_never_changes() =>
        Assert.Equal([91, 27, 61], ((string[])["a", "account-1", "ü"]).Select(id => JournalLayout.ShardOf(Key.Of(id).Span)));

    [Fact]
    public void A_damaged_request_is_refused_or_runs_without_an_exception()
    {
        var header = new SnapshotHeader(7, 1, new(1, 1), Parts: 2);
        var random = new Random(1);
        var accepted = 0;
        SortedRequest[] requests =
        [
            new AppendEvents(Slice, true, [new(Id, new(1, 1), 1, 2, [new(1, [Id], new byte[2]), new(2, [], default)])]),
            new DeleteEvents(Slice, true, Id, 1), new PutSnapshotPart(Slice, Id, header, 0, new byte[3]),
            new FindSnapshot(Slice, Id, Any), new RemoveSnapshots(Slice, Id, Any), new AwaitOutbox(Slice, Id),
            new ReadRange(Slice, [1], [0xFF], Descending: false, Limit: 5) { Counter = [2], Waits = true },
        ];
        for (var i = 0; i < 3000; i++)
        {
            var bytes = requests[i % requests.Length].Encode().ToArray();
            bytes[random.Next(2, bytes.Length)] = (byte)(random.Next(2) == 0 ? random.Next(4) : random.Next(256));
            if (RowRequest.Decode(bytes) is not SortedRequest { BucketEpoch: null } request || request.PartitionKey != Slice)
                continue;
            _rows.Ask(request);
            accepted++;
        }
        _rows.DeliverAll();
        Assert.InRange(accepted, 100, 2500);
    }

    private static byte[] HeadIn(JournalRows rows) =>
        GetRows.ReadReply(rows.Ask(new GetRows(Slice, [JournalKeys.Head(Id)])))[0] ?? [];

    private JournalWrite NextClaim(UniqueId id) => JournalWrite.Claim(Id, id, JournalHead.Decode(HeadIn(_rows)).Generation + 1);

    private (AppendOutcome, long) Append(UniqueId writeId, long number, int bytes = 1) =>
        _rows.Write(new JournalWrite(Id, writeId, number, number, [new JournalEvent(number, [], new byte[bytes])]));

    private bool Put(SnapshotHeader header, int part) =>
        PutSnapshotPart.ReadReply(_rows.Ask(new PutSnapshotPart(Slice, Id, header, part, new byte[1])));

    private SnapshotHeader? Find() => FindSnapshot.ReadReply(_rows.Ask(new FindSnapshot(Slice, Id, Any)))?.Header;
}
