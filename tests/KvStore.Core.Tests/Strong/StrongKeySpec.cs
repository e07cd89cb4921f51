using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Core.StrongCalls;
using KvStore.Core.Tests.PartitionLogs;

namespace KvStore.Core.Tests.Strong;

/// <summary>
/// Tests how strong keys are stored in rows: versions, repetitions, expiry, large objects, counts and listings.
/// </summary>
public sealed class StrongKeySpec
{
    private readonly StrongRows _rows = new();

    [Fact]
    public void Expired_and_deleted_keys_leave_no_rows_and_their_versions_never_come_again()
    {
        for (var i = 0; i < 600; i++) _rows.Put($"k{i}", 1, expiresAt: _rows.Wall + 1000);
        Assert.Equal(2UL, _rows.Put("k0", 2));
        _rows.Do("k0", new StrongOperation.Delete());
        Assert.Equal(599, _rows.Count());
        _rows.Wait(TimeSpan.FromSeconds(1));
        Assert.Equal((0, (null, 2UL)), (_rows.Count(), _rows.Get("k1")));

        _rows.Wait(TimeSpan.FromMinutes(9));
        Assert.Equal((null, 3UL), _rows.Get("k0"));
        _rows.Wait(TimeSpan.FromMinutes(4));
        Assert.Equal([RowKeys.VersionFloor, _rows.Bucket.Totals], _rows.Disk.Rows.Keys);
        Assert.Equal((0, (null, 0UL), 4UL), (_rows.Agenda.DueAt, _rows.Get("k0"), _rows.Put("k0", 3)));
    }

    [Fact]
    public void An_emptied_bucket_has_no_keys_at_once_and_the_sweep_deletes_its_rows_as_one_range()
    {
        _rows.Put("k", 1);
        Assert.Null(RingSteps.ChangeBucket(_rows.Ring, new BucketChange.Empty(LogWorld.Bucket.Name), out var next));
        _rows.Ring = next!;
        Assert.Equal((0, (null, 0UL)), (_rows.Count(), _rows.Get("k")));
        _rows.Run(StrongSweep.Instance);
        Assert.Equal(RowWriteKind.DeleteRange, Assert.Single(_rows.Written).Kind);
        Assert.Equal((0, next!.Epoch), (_rows.Disk.Rows.Count, _rows.Agenda.SweptAt));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void Versions_keep_rising_after_the_bucket_is_emptied_or_created_again(bool drops, bool sweeps)
    {
        var bucket = LogWorld.Bucket;
        var create = new BucketChange.Create(bucket.Name, bucket.Policy, bucket.Quorum) { Placement = bucket.Placement };
        BucketChange[] changes = drops ? [new BucketChange.Drop(bucket.Name), create] : [new BucketChange.Empty(bucket.Name)];
        var last = _rows.Put("k", 1);
        Assert.Equal(1UL, last);
        for (var round = 0; round < 2; round++)
        {
            Array.ForEach(changes, Change);
            if (sweeps) _rows.Run(StrongSweep.Instance);
            _rows.Wall++;
            var first = _rows.Put("k", 2);
            Assert.True(first > last, $"version {first} follows {last}");
            _rows.Wall++;
            last = _rows.Put("k", 3);
            Assert.Equal(first + 1, last);
        }
    }

    [Fact]
    public void The_size_of_the_rows_includes_strong_keys_until_their_bucket_is_emptied()
    {
        var tally = new RowTally(extension: null);
        _rows.Do("k", new StrongOperation.Put(new byte[500]));
        tally.Load(_rows.Disk);
        Assert.InRange(tally.Bytes, 500, 550);

        _rows.Do("k", new StrongOperation.Put(new byte[200]));
        Array.ForEach(_rows.Written, tally.Apply);
        Assert.InRange(tally.Bytes, 200, 250);

        Assert.Null(RingSteps.ChangeBucket(_rows.Ring, new BucketChange.Empty(LogWorld.Bucket.Name), out var next));
        _rows.Ring = next!;
        _rows.Run(StrongSweep.Instance);
        Array.ForEach(_rows.Written, tally.Apply);
        Assert.Equal(0, tally.Bytes);
    }

    [Fact]
    public void A_repeated_request_gets_its_whole_reply_until_it_is_settled()
    {
        var first = new CallIdentity(new RequestId(1, 1), Settled: 0);
        var reply = Transfer.ReadReply(_rows.Run(new Transfer(1), first));
        for (var i = 0; i < 1000; i++) _rows.Run(new Transfer(2));
        Assert.Equal(reply, Transfer.ReadReply(_rows.Run(new Transfer(1), first with { IsRepeat = true })));

        _rows.Run(new Transfer(2), new CallIdentity(new RequestId(1, 2), Settled: 1));
        Assert.Equal(CommandFailure.Forgotten, _rows.Run(new Transfer(1), first).Failure);
        Assert.Empty(_rows.Disk.Scan(RowKeys.Replies));
        Assert.Equal(2003, Transfer.ReadReply(_rows.Run(new Transfer(0))).Number);
    }

    [Fact]
    public void A_long_reply_that_is_never_settled_is_swept()
    {
        _rows.Run(new Transfer(1));
        Assert.Single(_rows.Disk.Scan(RowKeys.Replies));
        _rows.Wait(TimeSpan.FromMinutes(12));
        Assert.Empty(_rows.Disk.Scan(RowKeys.Replies));
    }

    [Theory]
    [InlineData(RecentReplies.MaxRecent - 1, true)]
    [InlineData(RecentReplies.MaxRecent, false)]
    public void A_repeated_request_whose_record_was_evicted_does_not_run(int later, bool isRecorded)
    {
        var put = new StrongCommand(LogWorld.KeyOf("k"), new StrongOperation.Put(new byte[1]));
        for (var i = 0; i <= later; i++) _rows.Run(put, new CallIdentity(new RequestId(1, (ulong)i + 1)));
        Assert.Equal(
            isRecorded ? RequestResult.Done : RequestResult.Unknown,
            _rows.Run(put, new CallIdentity(new RequestId(1, 1), IsRepeat: true)).Status);
        Assert.Equal((ulong)later + 1, _rows.Get("k").Version);
    }

    /// <summary>Release 0.5.0 has stored large strings in their records. A sweep does not read one in a row of its own.</summary>
    [Theory]
    [InlineData(int.MaxValue, 2)]
    [InlineData(1, 17)]
    public void Neither_a_request_nor_a_sweep_loads_more_than_its_limit(int largeStringBytes, int swept)
    {
        _rows.Options = new LogOptions { LargeStringBytes = largeStringBytes };
        string[] names = [.. Enumerable.Range(0, 17).Select(number => $"k{number}")];
        var put = new StrongOperation.Put(new byte[4 << 20]) { ExpiresAt = _rows.Wall + 1 };
        foreach (var name in names) _rows.Do(name, put);
        Assert.Equal(CommandFailure.OverBudget, _rows.Run(new Edit(names, _ => [])).Failure);

        _rows.Wall += 2;
        _rows.Run(StrongSweep.Instance);
        Assert.Equal(swept, _rows.Written.Count(write => _rows.Bucket.Records().Contains(write.Key)));
        Assert.Equal(swept < names.Length, _rows.Agenda.DueAt == _rows.Wall);
    }

    [Fact]
    public void Objects_of_any_size_match_a_model_and_leave_no_pages()
    {
        Seeds.Run(0, 20, fresh: 200, seed =>
        {
            var random = new Random(seed);
            var rows = new StrongRows();
            SortedSet<string>[] model = [new(StringComparer.Ordinal), new(StringComparer.Ordinal)];
            for (var batch = 0; batch < 40; batch++)
            {
                rows.Run(Enumerable.Range(0, random.Next(1, 4))
                    .Select(_ => ((IRowFunction)RandomEdit(random, model), default(CallIdentity?))));
                if (batch % 4 == 0)
                {
                    // The part builds on a change of its own batch.
                    var results = rows.Run([(RandomEdit(random, model), null), (Steps.Part(1, RandomEdit(random, model)), null)]);
                    rows.Run([(Steps.Finish(1, results[1]), null), (RandomEdit(random, model), null)]);
                }
                rows.Run(new Edit(["x", "y"], values =>
                {
                    Assert.Equal(model.Select(set => set.ToList()), values.Select(NamesOf));
                    return [];
                }));
                Assert.Equal(model.Count(set => set.Count > 0), rows.Count());
            }
            rows.Run(new Edit(["x", "y"], _ => [default(StrongValue), default(StrongValue)]));
            Assert.All(["x", "y"], (string name) => Assert.Empty(rows.PagesUnder(name)));
        });
    }

    [Fact]
    public void A_change_of_one_member_writes_one_path_of_pages()
    {
        var members = Members.OfSorted(ObjectType.Set, Enumerable.Range(0, 100_000).Select(i => new Member(NameOf(i), default)));
        _rows.Run(new Edit(["x"], _ => [new StrongValue(0, true) { Members = members }]));
        _rows.Run(new Edit(["x"], values => [values[0] with { Members = values[0].Members!.Without(NameOf(500)) }]));
        Assert.InRange(_rows.Written.Sum(write => write.Bytes), 1, 8 * 1024);
    }

    [Fact]
    public void A_missing_page_is_reported_as_damage_and_changes_nothing()
    {
        var members = Members.OfSorted(ObjectType.Set, Enumerable.Range(0, 1000).Select(i => new Member(NameOf(i), default)));
        _rows.Run(new Edit(["x"], _ => [new StrongValue(0, true) { Members = members }]));
        _rows.Disk = _rows.Disk.With([RowWrite.Delete(_rows.Bucket.Page(LogWorld.KeyOf("x").Key, 1))]);
        var edit = new Edit(["x"], values => [values[0] with { Members = values[0].Members!.Without(NameOf(0)) }]);
        Assert.Equal(RowsProblem.Damaged, Assert.Throws<RowsUnavailableException>(() => _rows.Run(edit)).Problem);
    }

    [Fact]
    public void Pages_of_a_listing_have_each_live_key_once()
    {
        for (var i = 0; i < 100; i++) _rows.Put($"k{i}", 1, expiresAt: i % 10 == 0 ? _rows.Wall + 1 : 0);
        _rows.Do("k1", new StrongOperation.Delete());
        _rows.Wall++;
        var listed = new List<Key>();
        for (ScanPosition? from = ScanPosition.Start; from is { } position;)
        {
            var page = ListStrongKeys.ReadReply(
                _rows.Ask(new ListStrongKeys(LogWorld.Bucket.Name, position, Max: 7, Only: null)));
            Assert.InRange(page.Keys.Length, 0, 7);
            listed.AddRange(page.Keys);
            from = page.Next;
        }
        var expected = Enumerable.Range(2, 98).Where(i => i % 10 != 0).Select(i => LogWorld.KeyOf($"k{i}").Key);
        Assert.Equal(expected.Order(), listed.Order());
    }

    [Fact]
    public void A_costly_request_that_must_yield_changes_nothing()
    {
        var result = _rows.Run(new Transfer(2) { Meter = new ExhaustedMeter() });

        Assert.Equal(LogResult.NotDone(CommandFailure.Contention), result);
        Assert.Empty(_rows.Written);
    }

    [Fact]
    public void A_write_of_a_key_that_belongs_to_another_partition_is_refused()
    {
        var elsewhere = new BucketKey(LogWorld.Bucket.Name, Key.Of("untagged"));

        var result = _rows.Run(new StrongCommand(elsewhere, new StrongOperation.Put(new byte[1])));

        Assert.Equal(LogResult.NotDone(CommandFailure.StaleRing), result);
    }

    [Fact]
    public void A_paused_bucket_serves_reads_and_refuses_writes()
    {
        _rows.Ring = _rows.Ring.NextPausing([LogWorld.Bucket.Name]);

        Assert.Equal(RequestResult.Done, _rows.Run(new Transfer(0)).Status);
        Assert.Equal(LogResult.NotDone(CommandFailure.StaleRing), _rows.Run(new Transfer(2)));
    }

    [Fact]
    public void A_request_for_a_key_that_may_have_expired_waits_until_the_other_clocks_are_known()
    {
        _rows.Put("k", 1, expiresAt: _rows.Wall + 1000);
        _rows.Wall += 1000;
        _rows.Majority = MajorityTime.Unknown;

        Assert.IsType<Postponed>(_rows.Do("k", new StrongOperation.Get()));
    }

    [Fact]
    public void A_delayed_first_attempt_has_no_effect_after_its_repetition_has_changed_nothing()
    {
        var attempt = new CallIdentity(new RequestId(1, 1), Settled: 0);
        var conditional = new Transfer(2, expected: 4);
        _rows.Run(conditional, attempt with { IsRepeat = true });
        _rows.Run(new Transfer(4));

        _rows.Run(conditional, attempt);

        Assert.Equal(4, Transfer.ReadReply(_rows.Run(new Transfer(0))).Number);
    }

    private void Change(BucketChange change)
    {
        Assert.Null(RingSteps.ChangeBucket(_rows.Ring, change, out var next));
        _rows.Ring = next!;
    }

    private static byte[] NameOf(int number) => Encoding.ASCII.GetBytes($"member-{number:D6}");

    private static List<string> NamesOf(StrongValue value) =>
        [.. value.Members?.From(0).Select(member => Encoding.ASCII.GetString(member.Name.Span)) ?? []];

    /// <summary>Adds or removes a run of members, deletes a set, or renames it. The model changes at once.</summary>
    private static Edit RandomEdit(Random random, SortedSet<string>[] model)
    {
        var kind = random.Next(10);
        var index = random.Next(2);
        string[] keys = index == 0 ? ["x", "y"] : ["y", "x"];
        if (kind < 2)
        {
            if (kind == 0) model[1 - index] = model[index];
            model[index] = new SortedSet<string>(StringComparer.Ordinal);
            return new Edit(keys, values => [default(StrongValue), kind == 0 ? values[0] : null]);
        }
        var adds = kind < 7;
        var names = Enumerable.Range(random.Next(800), random.Next(1, 400)).Select(NameOf).ToList();
        if (adds) model[index].UnionWith(names.Select(name => Encoding.ASCII.GetString(name)));
        else model[index].ExceptWith(names.Select(name => Encoding.ASCII.GetString(name)));
        return new Edit(keys, values =>
        {
            var members = names.Aggregate(values[0].Members ?? Members.Empty(ObjectType.Set), (set, name) => adds
                ? set.With(name)
                : set.Without(name));
            return [members.Count == 0 ? default : new StrongValue(0, true) { Members = members }];
        });
    }

    private sealed class ExhaustedMeter : IMetered
    {
        public bool IsRepeat => false;

        public bool TryBegin() => false;

        public void End() => Assert.Fail("The request has run.");
    }
}
