using KvStore.Core.Buckets;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Restoring;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;
using KvStore.Core.Tests.PartitionLogs;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Journals;

/// <summary>A journal's partitions without replication. Each request is one batch, and the test delivers the outboxes.</summary>
internal sealed class JournalRows(int level = ClusterVersion.Highest)
{
    public static readonly JournalLayout Layout = new(Slices: 4, IndexesAll: true);

    private Ring _ring = LogWorld.RingOf([Rings.Node(1)], level);
    private readonly Dictionary<PartitionId, (MemoryLog Disk, LogAgenda Agenda)> _partitions = [];
    private ulong _requests;

    public IEnumerable<PartitionId> WithOutbox =>
        _partitions.Where(partition => partition.Value.Agenda.HasOutbox).Select(partition => partition.Key).Order();

    /// <summary>The present rows of each partition, which later requests do not change.</summary>
    public Dictionary<PartitionId, MemoryLog> Disks => _partitions.ToDictionary(one => one.Key, one => one.Value.Disk);

    private static BucketDefinition Bucket => LogWorld.Bucket;

    public static BucketKey KeyOf(Key partitionKey) => new(Bucket.Name, partitionKey);

    public static BucketKey SliceOf(Key id) => KeyOf(JournalKeys.Slice(Layout.SliceOf(id.Span)));

    public static IEnumerable<(Key PartitionKey, Row Row)> SortedRowsOf(IEnumerable<MemoryLog> disks) =>
        disks.SelectMany(disk => new LogCopies(Bucket, disk, open: null).SortedRows());

    /// <summary>Sends a request in its encoded form, and returns its reply.</summary>
    public ReadOnlyMemory<byte> Ask(SortedRequest request) => Run(
        _ring.PartitionOf(request.PartitionKey),
        batch => RowRequest.Decode(request.Encode())!
            .Run(batch, new CallIdentity(new RequestId(1, ++_requests), _requests - 1)).EncodedReply());

    public (AppendOutcome Outcome, long Highest) Write(JournalWrite write) =>
        AppendEvents.ReadReply(Ask(new AppendEvents(SliceOf(write.Id), Layout.IndexesAll, [write]))).Single();

    /// <summary>Returns the next deliveries of a partition, which stay in its outbox.</summary>
    public IReadOnlyList<OutboxDelivery> PickUp(PartitionId source) =>
        Run(source, batch => OutboxPickup.Initial.Run(batch)?.Deliveries ?? []);

    public void Apply(OutboxDelivery delivery) =>
        Run(delivery.Destination, batch => RowRequest.Decode(delivery.Encode())!.Run(batch, default));

    public void Confirm(OutboxDelivery delivery) => Run(delivery.Source, batch =>
    {
        batch.Outbox.Remove(new Dictionary<PartitionId, ulong> { [delivery.Destination] = delivery.Entries[^1].Sequence });
        return 0;
    });

    public void DeliverAll()
    {
        while (WithOutbox.SelectMany(PickUp).ToList() is [_, ..] deliveries)
        {
            deliveries.ForEach(Apply);
            deliveries.ForEach(Confirm);
        }
    }

    /// <summary>Replaces the rows of each partition, and resumes it.</summary>
    public void Rewind(Func<PartitionId, MemoryLog> survivorOf)
    {
        _ring = LogRewinds.Rewind(_ring, _ring.Next(), [.. _ring.Partitions]);
        Resume(survivorOf, last: default);
    }

    /// <summary>Continues as a cluster that is physically restored from these disks.</summary>
    public void Restore(Dictionary<PartitionId, MemoryLog> disks)
    {
        var last = default(LogAgenda) with { Epoch = _ring.Epoch };
        _ring = RestoredRing.Of(_ring, RestoredRing.NewClusterId(1), new Dictionary<NodeId, string>());
        Assert.True(LogResumption.IsDue(_ring, last));
        Resume(partition => disks.GetValueOrDefault(partition, MemoryLog.Empty), last);
    }

    private void Resume(Func<PartitionId, MemoryLog> survivorOf, LogAgenda last)
    {
        foreach (var partition in _ring.Partitions)
        {
            _partitions[partition] = (survivorOf(partition), default);
            Run(partition, batch =>
            {
                batch.Agenda = batch.Agenda with { HasOutbox = batch.Outbox.Bytes > 0 };
                LogResumption.Run(batch, last);
                return 0;
            });
        }
    }

    /// <summary>Delivers the outboxes, and runs each scheduled sweep once. Returns whether there was one.</summary>
    public bool Sweep()
    {
        DeliverAll();
        var due = _partitions.Keys.Where(partition => _partitions[partition].Agenda.DueAt != 0).ToList();
        due.ForEach(partition => Run(partition, batch => Core.Strong.StrongSweep.Instance.Run(batch, default)));
        return due.Count > 0;
    }

    public List<IndexEntry> Index(Key index) =>
    [
        .. SortedRowsOf(Disks.Values).Where(one => one.PartitionKey == index && one.Row.Key[0] == JournalKeys.ChunkArea)
            .SelectMany(one => IndexChunk.Decode(one.Row.Value, JournalKeys.NumberOf(one.Row.Key)).Entries),
    ];

    public List<(Key Id, JournalEvent Event)> Events() =>
    [
        .. SortedRowsOf(Disks.Values)
            .Where(one => JournalKeys.SliceNumberOf(one.PartitionKey) is not null && one.Row.Key[0] == JournalKeys.EventArea)
            .Select(one =>
                (JournalKeys.IdOf(one.Row.Key), JournalEvent.Decode(JournalKeys.NumberOf(one.Row.Key), one.Row.Value, out _))),
    ];

    /// <summary>The first byte of each row's sort key, which tells its kind.</summary>
    public string Kinds() => string.Concat(SortedRowsOf(Disks.Values).Select(one => (char)one.Row.Key[0]).Order());

    private T Run<T>(PartitionId partition, Func<BatchContext, T> function)
    {
        var (disk, agenda) = _partitions.GetValueOrDefault(partition, (MemoryLog.Empty, default));
        var view = new LogView(_ring, partition, new ReplicaTime(default, LogWorld.Epoch), 1, _ => true);
        var batch = new BatchContext(new RowDraft(disk), view, agenda, new LogOptions());
        var result = function(batch);
        batch.Flush();
        _partitions[partition] = (disk.With(batch.Rows.ToWrites()), batch.Agenda);
        return result;
    }
}
