using System.Text;
using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Backups.Restore;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Storage.Vfs;

namespace KvStore.Cli.Backups;

/// <summary>Tests what a restore and a review of decisions find on disks that have reservations.</summary>
public sealed class UnfinishedTransactionsSpec : IDisposable
{
    private static readonly PartitionId Partition = DiskCluster.Partition, Decider = new(1);
    private static readonly BucketName Locks = BucketName.Create("locks");

    private readonly DiskCluster _cluster = new(3);
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-").FullName;

    public UnfinishedTransactionsSpec()
    {
        var create = new BucketChange.Create(Locks, BucketPolicy.Strong, Quorum.OfMajorities(3, sloppy: false));
        Assert.Null(RingSteps.ChangeBucket(_cluster.Ring.Next(), create, out var ring));
        _cluster.Ring = ring!;
        A.Data.Store.Put(DataKeys.Meta(Partition), ReplicaMetaCodec.Write(ReplicaMeta.New with { Tenure = OfA, LeaseEnd = 99 }));
    }

    private DiskCluster.Node A => _cluster.Nodes[0];

    private DiskCluster.Node B => _cluster.Nodes[1];

    private Incarnation OfA => new(A.Id, 1);

    public void Dispose()
    {
        _cluster.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_restore_has_the_results_that_a_decision_names_and_no_others()
    {
        foreach (var node in _cluster.Nodes)
        {
            Store(node, KeyOf("b"), StateOf(1, "old"));
            Store(node, KeyOf("c"), StateOf(2, "old"));
        }
        Prepare(B, 40, "c");
        Prepare(B, 50, "d");
        Accept(
            _cluster.Nodes[2], Decider, Commit(10, Prepare(B, 10, "a")), Commit(20, Prepare(B, 20, "b")),
            Commit(30, Prepare(B, 30, "z")), Commit(40, stamp: 1));
        Assert.Equal("a=new b=new c=old z=new", await Restore(BucketName.Default));
    }

    [Fact]
    public async Task A_result_does_not_count_as_reaped_by_a_leader_that_still_has_its_reservation()
    {
        Prepare(A, 10, "a");
        Store(A, KeyOf("b"), StateOf(12, "later"));
        Store(B, KeyOf("a"), StateOf(10, "new"));
        Assert.Equal("a=new b=later", await Restore(BucketName.Default));
    }

    [Fact]
    public async Task A_restore_has_the_committed_results_of_a_strong_bucket()
    {
        var bucket = new BucketRows(_cluster.Ring.Buckets.Find(Locks)!);
        var old = new StrongRecord(new StrongValue(1, Exists: true, "old"u8.ToArray()), new RecentReplies()).Encode();
        RowWrite[] records = [RowWrite.Put(bucket.Record(Key.Of("a")), old), RowWrite.Put(bucket.Record(Key.Of("c")), old)];
        Accept(A, Partition, [.. records, .. Reserve((10, "a"), (20, "b"), (30, "c"), (40, "d"))]);
        Accept(B, Decider, Commit(10, stamp: 10), Commit(20, stamp: 20), Commit(30, stamp: 1));
        Assert.Equal("a=new b=new c=old", await Restore(Locks));
    }

    [Fact]
    public void A_review_finds_the_oldest_reservation_whether_or_not_the_open_batch_is_chosen()
    {
        Assert.Equal(long.MaxValue, Oldest());
        Prepare(A, 30, "a");
        Assert.Equal(30, Oldest());
        Accept(A, Partition, [.. Reserve((20, "a"))]);
        Assert.Equal(20, Oldest());
        foreach (var row in Reserve((10, "a"))) A.Data.Store.Put(new LogKeys(Partition).Row(row.Key), row.Value.Span);
        Assert.Equal(10, Oldest());
        Assert.Null(RingSteps.ChangeBucket(_cluster.Ring, new BucketChange.Drop(Locks), out var dropped));
        _cluster.Ring = dropped!;
        Assert.Equal(30, Oldest());

        long Oldest() => ReservationSurvey.OldestIn(A.Data.Store, _cluster.Ring, _cluster.Ring.Partitions);
    }

    private static BucketKey KeyOf(string name) => new(BucketName.Default, Key.Of(name));

    /// <summary>A transaction's number is also its start time, and the counter of its dot or its stamp.</summary>
    private static TransactionName NameOf(uint number) => new(new RequestId(1, number), number, Decider);

    private static RowWrite Commit(uint number, ulong stamp)
    {
        var fields = new FieldBuffer();
        TransactionDecision.Commit([stamp]).Write(fields);
        return RowWrite.Put(RowKeys.Decision(number, NameOf(number).Id), fields.Written);
    }

    private static void Store(DiskCluster.Node node, BucketKey key, SiblingSet state)
    {
        var bytes = new byte[SiblingSetCodec.MaxSize(state)];
        node.Data.Store.Put(DataKeys.State(Partition, key), bytes.AsSpan(0, SiblingSetCodec.Write(bytes, state)));
    }

    private SiblingSet StateOf(uint counter, string value) => StateOf(counter, Encoding.UTF8.GetBytes(value));

    private SiblingSet StateOf(uint counter, ReadOnlyMemory<byte> value) =>
        SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(new Dot(OfA, counter), value));

    /// <summary>Stores a reservation of the default bucket, and returns its stamp.</summary>
    private ulong Prepare(DiskCluster.Node node, uint number, string key)
    {
        var step = new TransactionStep(StepKind.Prepare, NameOf(number))
        {
            BucketEpoch = _cluster.Ring.Buckets.Find(BucketName.Default)!.CreatedAt,
        };
        var record = StateOf(number + 1, PreparedPart.Encode(step, number, [new(KeyOf(key), StateOf(number, "new"))]));
        Store(node, PartKeys.RecordOf(step.Transaction), record);
        return PreparedPart.In(record)[0].Stamp;
    }

    private IEnumerable<RowWrite> Reserve(params (uint Number, string Key)[] parts)
    {
        var index = new FieldBuffer();
        var epoch = _cluster.Ring.Buckets.Find(Locks)!.CreatedAt;
        foreach (var (number, name) in parts)
        {
            var key = new BucketKey(Locks, Key.Of(name));
            var result = new FieldBuffer();
            var held = new StrongReservation(NameOf(number), 1, number, key, epoch, [StrongReservation.HashOf(key.Key)], true);
            held.Write(index);
            ReservedValue.Of(key.Key, new StrongValue(2, Exists: true, "new"u8.ToArray())).Write(result);
            yield return RowWrite.Put(held.ResultRow, result.Written);
        }
        yield return RowWrite.Put(StrongReservation.IndexRow, index.Written);
    }

    /// <summary>Puts a batch into the open slot of a log.</summary>
    private void Accept(DiskCluster.Node node, PartitionId partition, params RowWrite[] writes)
    {
        var keys = new LogKeys(partition);
        var ballot = Ballot.None with { Round = 1, Node = node.Id };
        var state = new LogState(_cluster.Ring.LogsSince) { Promised = ballot, Accepted = ballot };
        node.Data.Store.Put(keys.State, state.Encode().Span);
        node.Data.Store.Put(keys.Batch(1), LogBatch.Of(writes, default).Encoded.Span);
    }

    /// <summary>Takes a backup, and returns what the second pass of a restore sends.</summary>
    private async Task<string> Restore(BucketName bucket)
    {
        using (var writer = BackupWriter.Open(_folder, _cluster.Ring.Cluster, RealFileSystem.Instance))
            await new BackupRun(_cluster, writer, new BackupOptions(TimeProvider.System)).Run(CancellationToken.None);
        var folder = BackupFolder.Open(_folder, RealFileSystem.Instance);
        var manifest = folder.Read(null);
        var selection = new RestoreSelection([], new HashSet<Key>(), []);
        var part = new BackupPart(Partition, manifest.Ring.Buckets.Find(bucket)!);
        using var saved = await CutReplay.Run(
            folder, ChosenCut.Of(manifest), new ReplayOptions(new MemoryFileSystem(), "/scratch"), CancellationToken.None);
        using var backup = new MergedBackup(saved, selection, wallMilliseconds: 1);
        new BackupSurvey(backup, selection).Add(part, CancellationToken.None);
        return string.Join(' ', backup.Read(part).Keys.OrderBy(key => key.Key)
            .Select(key => $"{key.Key}={Encoding.UTF8.GetString(Assert.Single(key.Values).Bytes.Span)}"));
    }
}
