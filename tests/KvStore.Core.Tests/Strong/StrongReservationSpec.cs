using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Core.StrongCalls;
using KvStore.Core.Tests.PartitionLogs;
using KvStore.Core.Transactions;
using static KvStore.Core.Tests.Strong.Steps;

namespace KvStore.Core.Tests.Strong;

/// <summary>Tests the steps of transactions across partitions on the rows of one log.</summary>
public sealed class StrongReservationSpec
{
    private readonly StrongRows _rows = new();

    [Fact]
    public void A_commit_applies_its_result_once_and_leaves_no_row()
    {
        var prepared = _rows.Run(Part(1, Increment("a")));
        Assert.IsType<LogAnswer.KeyReserved>(_rows.Run(new CountStrongKeys(LogWorld.Bucket.Name)).Answer);
        var estimate = _rows.Ask(new CountStrongKeys(LogWorld.Bucket.Name, WithRows: true));
        Assert.Equal(0, CountStrongKeys.ReadReply(estimate).Totals.Keys);
        _rows.Run(Finish(1, prepared));
        _rows.Run(Increment("a"));
        _rows.Run(Finish(1, prepared));
        Assert.Equal((2, 2UL), _rows.Get("a"));
        AssertNoReservation();
    }

    [Fact]
    public void Every_request_waits_for_a_key_that_a_part_has_written_or_only_read()
    {
        _rows.Run(Part(1, Increment("a", "b")));
        IRowFunction[] requests =
        [
            new StrongCommand(LogWorld.KeyOf("a"), new StrongOperation.Get()),
            new StrongCommand(LogWorld.KeyOf("b"), new StrongOperation.Put(new byte[1])),
            Increment("c", "b"), Part(2, Increment("b")), new Discovering("c", "a"),
        ];
        Assert.All(requests, request => Assert.IsType<LogAnswer.KeyReserved>(_rows.Run(request).Answer));
        Assert.Equal(CommandFailure.Contention, _rows.Run(Part(2, Increment("b"), StepKind.TryPrepare)).Failure);
        Assert.Equal(CommandFailure.Contention, _rows.Run(Part(2, Increment("b"), StepKind.Read)).Failure);
        Assert.Equal(StepOutcome.Read, OutcomeOf(Part(1, Increment("b"), StepKind.Read)));
        Assert.Empty(_rows.Written);
        Assert.Equal(1UL, _rows.Put("c", 1));
    }

    [Fact]
    public void A_key_that_a_part_has_discovered_is_reserved_too()
    {
        _rows.Run(Part(1, new Discovering("a", "b")));
        Assert.IsType<LogAnswer.KeyReserved>(_rows.Run(Increment("b")).Answer);
    }

    [Fact]
    public void A_part_that_arrives_again_after_its_commit_is_not_named_by_the_decision()
    {
        var prepared = _rows.Run(Part(1, Increment("a"), round: 2));
        _rows.Run(Finish(1, prepared));
        _rows.Run(Part(1, Increment("a"), round: 1));
        _rows.Run(Finish(1, prepared));
        Assert.Equal(1, _rows.Get("a").Value);
        AssertNoReservation();
    }

    [Fact]
    public void Only_a_later_round_replaces_a_reservation_and_an_earlier_one_does_not_end_it()
    {
        _rows.Run(Part(1, Increment("a"), round: 1));
        var prepared = _rows.Run(Part(1, Increment("b"), round: 3));
        Assert.Equal(StepOutcome.ReplyLost, OutcomeOf(Part(1, Increment("a"), round: 3)));
        _rows.Run(Finish(1, prepared: null, round: 2));
        Assert.Null(_rows.Get("a").Value);
        _rows.Run(Finish(1, prepared));
        Assert.Equal(1, _rows.Get("b").Value);
    }

    [Fact]
    public void A_reserved_object_does_not_expire_and_its_result_has_only_the_changed_members()
    {
        Store(Enumerable.Range(0, 2000).Select(i => new Member(NameOf(i), default)), expiresAt: _rows.Wall + 5);
        var persist = new Edit(["x"], values =>
            [values[0] with { ExpiresAt = 0, Members = values[0].Members!.Without(NameOf(7)) }]);
        var prepared = _rows.Run(Part(1, persist));
        Assert.InRange(_rows.Written.Sum(write => write.Bytes), 1, 200);
        _rows.Wait(TimeSpan.FromMinutes(30));
        _rows.Run(Part(1, new Edit(["x"], _ => []), StepKind.Read));
        _rows.Run(Finish(1, prepared));
        Assert.True(_rows.Disk.TryGet(_rows.Bucket.Record(LogWorld.KeyOf("x").Key), out var record));
        Assert.Equal(1999, StrongRecord.Decode(record).Value.Members!.Count);
    }

    [Fact]
    public void A_change_whose_pages_exceed_a_batch_is_refused_before_the_decision()
    {
        // The key is part of each page's row.
        var key = new string('k', Key.MaxLength - 8);
        var value = new byte[1100];
        var members = Members.OfSorted(ObjectType.Hash, Enumerable.Range(0, 12_000).Select(i => new Member(NameOf(i), value)));
        Assert.InRange(members.Bytes, 0, BatchLimits.MaxWrittenBytes - key.Length);
        var create = new Edit([key], _ => [new StrongValue(0, Exists: true) { Members = members }]);
        Assert.Equal(StepOutcome.OverBudget, OutcomeOf(Part(1, create)));
        AssertNoReservation();
    }

    [Fact]
    public void Emptying_the_bucket_voids_its_reservations_and_aborts_later_parts()
    {
        var prepared = _rows.Run(Part(1, Increment("a")));
        _rows.Run(Part(2, Increment("b")));
        var ring = _rows.Ring;
        var epoch = new RingEpoch(_rows.Ring.Epoch.Generation, 9);
        var buckets = new BucketCatalogue([BucketDefinition.Default(3), LogWorld.Bucket with { CreatedAt = epoch }], []);
        _rows.Ring = new Ring(ring.Cluster, epoch, ring.Replicas, ring.Members, ring.Owners, buckets: buckets);
        _rows.Put("a", 7);
        _rows.Run(Finish(1, prepared));
        Assert.Equal(7, _rows.Get("a").Value);
        Assert.Equal(StepOutcome.Aborted, OutcomeOf(Part(3, Increment("c"))));
        _rows.Run(StrongSweep.Instance);
        AssertNoReservation();
    }

    [Fact]
    public void Parts_wait_while_the_index_is_full()
    {
        for (var i = 1UL; i <= 4; i++)
            _rows.Run(Part(i, Increment([.. Enumerable.Range(0, BatchLimits.MaxKeys).Select(key => $"{i}-{key}")])));
        Assert.IsType<LogAnswer.KeyReserved>(_rows.Run(Part(9, Increment("a"))).Answer);
        _rows.Run(Finish(1, prepared: null));
        Assert.Equal(StepOutcome.Prepared, OutcomeOf(Part(9, Increment("a"))));
    }

    private static byte[] NameOf(int number) => RowKeys.BigEndian((ulong)number);

    private StepOutcome OutcomeOf(StrongPart part) => ResultOf(_rows.Run(part)).Outcome;

    private void Store(IEnumerable<Member> members, long expiresAt) => _rows.Run(new Edit(["x"], _ =>
        [new StrongValue(0, Exists: true, ExpiresAt: expiresAt) { Members = Members.OfSorted(ObjectType.Set, members) }]));

    private void AssertNoReservation()
    {
        Assert.False(_rows.Agenda.HasReservations);
        Assert.Empty(_rows.Disk.Scan(new RowRange(StrongReservation.IndexRow, [0x00, 0x12])));
    }

    /// <summary>Uses a key that it has not declared, as a script may.</summary>
    private sealed class Discovering(string declared, string other)
        : StrongFunction(LogWorld.Bucket.Name, [LogWorld.KeyOf(declared).Key])
    {
        public override bool IsRead => false;

        protected override StrongDecision Decide(
            BatchContext batch, IReadOnlyList<StrongKey> keys, StrongValue?[] changes, int evaluation) =>
            StrongDecision.Of(new byte[1]) with { MissingKeys = evaluation == 1 ? [LogWorld.KeyOf(other)] : [] };
    }
}
