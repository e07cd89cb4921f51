using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.Node.Tables;
using KvStore.Simulator.Tables;

namespace KvStore.Node.Tests.Tables;

/// <summary>
/// The partitions of a cluster without replication, on one thread and in virtual time. Each call is one batch. Outboxes are
/// delivered and sweeps run only when a test says so, except for the deliveries that a reply or a parked read waits for.
/// </summary>
internal sealed class MemoryTables : ITableSender
{
    private const long Epoch = 1_800_000_000_000;

    private static readonly Ring Ring = NewRing();

    private readonly MemoryPartition[] _partitions = [.. Ring.Partitions.Select(_ => new MemoryPartition())];
    private ulong _requests;
    private Ring _ring = Ring;

    public static BucketRows Bucket { get; } = new(Ring.Buckets.Find(TableBucket.Name)!);

    public static TableRowKeys Keys { get; } = new(Bucket);

    /// <summary>The batches are small, so that a backfill takes a step for every few items.</summary>
    public LogOptions Options { get; init; } = new() { Extension = TableLog.Instance, BatchBytes = 600 };

    /// <summary>The partitions that get no deliveries.</summary>
    public HashSet<PartitionId> Unreachable { get; } = [];

    /// <summary>Runs between the first attempt of each write and its repeat; null if writes are not repeated.</summary>
    public Action? BeforeRepeat { get; set; }

    /// <summary>Runs before each call.</summary>
    public Action<TableCall>? BeforeCall { get; set; }

    public List<string> Warnings { get; } = [];

    public int Calls { get; private set; }

    public IReadOnlyList<MemoryPartition> Partitions => _partitions;

    public int PartitionCount => _partitions.Length;

    public TimeSpan Now { get; set; }

    /// <summary>How far the leaders' clock is ahead of the clocks of the other primaries.</summary>
    public TimeSpan ClockLead { get; set; }

    public long Seconds => Wall / 1000;

    public List<PartitionId> WithOutbox => [.. Ring.Partitions.Where(one => _partitions[one.Value].Agenda.HasOutbox)];

    public List<PartitionId> WithDueSweep =>
        [.. Ring.Partitions.Where(one => _partitions[one.Value].Agenda.DueAt is var at && at > 0 && at <= Wall)];

    private long Wall => Epoch + (long)Now.TotalMilliseconds;

    /// <summary>Returns the service of another node.</summary>
    public TableRequests Open(string table = TableRequests.Things, bool waitsForIndexes = false) =>
        new(new TableService(this, waitsForIndexes), table);

    public int Level { get; set; } = ClusterVersion.Highest;

    public TimeSpan NewDeadline() => Now + TimeSpan.FromSeconds(5);

    public TransactionId NewTransactionId() => new(Wall, 1, ++_requests);

    public Task<CallReply> Send(PartitionId partition, TableCall call, TimeSpan deadline)
    {
        Calls++;
        BeforeCall?.Invoke(call);
        var identity = new CallIdentity(new RequestId(1, ++_requests), Settled: _requests - 1);
        var result = WaitIfParked(partition, Run(partition, call, identity), deadline);
        if (result.Version > 0 && BeforeRepeat is { } before)
        {
            before();
            var repeated = Run(partition, call, identity with { IsRepeat = true });
            Assert.Equal(result.EncodedReply().ToArray(), repeated.EncodedReply().ToArray());
        }
        if (result.Hold is ReplyHold.UntilChanged) Now += Options.WatchFor;
        foreach (var mark in (result.Hold as ReplyHold.UntilDelivered)?.Marks ?? []) Deliver(partition, mark.Destination);
        if (result.Hold is ReplyHold.UntilDelivered { IsRequired: true, Marks: var marks }
            && marks.Any(mark => Unreachable.Contains(mark.Destination)))
            throw call.IsRead ? TableFailures.TimedOut() : TableFailures.Unknown();
        Assert.Equal(RequestResult.Done, result.Status);
        return Task.FromResult(new CallReply(result.EncodedReply()));
    }

    public Task<bool> Pause(int attempts, TimeSpan deadline) =>
        Task.FromResult((Now += TimeSpan.FromMilliseconds(attempts > 2 ? 100 : 0)) < deadline);

    /// <summary>Runs something else before a later call of a kind. It completes at once, like every request here.</summary>
    public void Before<T>(Func<Task> other, int skip = 0)
        where T : TableCall => BeforeCall = call =>
    {
        if (call is not T || skip-- > 0) return;
        BeforeCall = null;
        other().GetAwaiter().GetResult();
    };

    /// <summary>Runs a request in its encoded form.</summary>
    public LogResult Run(PartitionId partition, RowRequest request, CallIdentity identity = default) =>
        InBatch(partition, batch => RowRequest.Decode(request.Encode(), TableLog.Instance)!.Run(batch, identity));

    /// <summary>Delivers the entries for one reachable destination, or for all, and returns the deliveries.</summary>
    public List<OutboxDelivery> Deliver(PartitionId source, PartitionId? destination = null)
    {
        var done = new List<OutboxDelivery>();
        while (InBatch(source, Next) is { } delivery)
        {
            var result = Run(delivery.Destination, delivery);
            Assert.Equal(RequestResult.Done, result.Status);
            InBatch(source, batch =>
            {
                var last = delivery.AppliedBy(result.EncodedReply()).Entries[^1].Sequence;
                batch.Outbox.Remove(new Dictionary<PartitionId, ulong> { [delivery.Destination] = last });
                return 0;
            });
            done.Add(delivery);
        }
        return done;

        OutboxDelivery? Next(BatchContext batch) => batch.Outbox.Newest.Select(mark => mark.Destination)
            .Where(one => !Unreachable.Contains(one) && (destination ?? one) == one)
            .Select(one => batch.Outbox.DeliveryTo(one, after: 0)).FirstOrDefault();
    }

    public void DeliverAll()
    {
        for (var isBusy = true; isBusy;) isBusy = WithOutbox.Sum(source => Deliver(source).Count) > 0;
    }

    public void Sweep(PartitionId partition) => InBatch(partition, batch => StrongSweep.Instance.Run(batch, default));

    /// <summary>Lets time pass, and does all the work that is due and possible.</summary>
    public void Settle(int seconds = 12)
    {
        for (var step = 0; step <= 2; step++)
        {
            if (step > 0) Now += TimeSpan.FromSeconds(seconds / 2);
            for (DeliverAll(); WithDueSweep is [_, ..] due; DeliverAll()) due.ForEach(Sweep);
        }
    }

    public MemoryPartition[] Copy() => Array.ConvertAll(_partitions, partition => partition.Copy());

    /// <summary>Replaces the partitions for which the function returns earlier rows, and resumes all.</summary>
    public void Rewind(Func<PartitionId, MemoryPartition?> survivorOf)
    {
        _ring = LogRewinds.Rewind(_ring, _ring.Next(), [.. Ring.Partitions]);
        foreach (var partition in Ring.Partitions)
        {
            if (survivorOf(partition) is { } rows) _partitions[partition.Value] = rows.Copy();
            InBatch(partition, batch =>
            {
                LogResumption.Run(batch, last: default);
                return 0;
            });
        }
    }

    /// <summary>Continues as a physically restored cluster.</summary>
    public void Restore()
    {
        var last = default(LogAgenda) with { Epoch = _ring.Epoch };
        _ring = RestoredRing.Of(_ring, RestoredRing.NewClusterId(1), new Dictionary<NodeId, string>());
        foreach (var partition in Ring.Partitions)
        {
            InBatch(partition, batch =>
            {
                LogResumption.Run(batch, last);
                return 0;
            });
        }
    }

    public int CountRows(RowRange range) => _partitions.Sum(partition => partition.Scan(range).Count());

    public static PartitionId PartitionOf(ulong table, string partitionKey) =>
        Ring.PartitionOf(Positions.TokenOf(table, null, System.Text.Encoding.UTF8.GetBytes(partitionKey)));

    /// <summary>Returns partition keys in different partitions.</summary>
    public static string[] KeysApart(ulong table, int count) =>
        [.. Enumerable.Range(0, 999).Select(number => $"k{number}").DistinctBy(key => PartitionOf(table, key)).Take(count)];

    /// <summary>Returns a partition key whose partition is not that of the catalogue.</summary>
    public static string KeyApart(ulong table) =>
        Enumerable.Range(0, 9).Select(number => $"k{number}").First(key => PartitionOf(table, key) != CatalogueRows.Partition);

    private static Ring NewRing()
    {
        RingMember[] members = [new(new NodeId(1, 1), "node:4053", "", RingMember.DefaultWeight, RingMemberStatus.Valid)];
        var ring = RingPlanner.Create(new ClusterId(1, 1), members, Ring.MinPartitions, 3);
        Assert.Null(RingSteps.ChangeBucket(ring, TableBucket.CreationIn(ring.Buckets), out var next));
        return next!;
    }

    private LogResult WaitIfParked(PartitionId partition, LogResult result, TimeSpan deadline)
    {
        while (result.Answer is LogAnswer.Unfinished { Continuation: { } next })
        {
            DeliverAll();
            Now += TimeSpan.FromMilliseconds(250);
            if (Now >= deadline) throw TableFailures.TimedOut();
            result = InBatch(partition, batch => next.Run(batch, default));
        }
        return result;
    }

    private T InBatch<T>(PartitionId partition, Func<BatchContext, T> function)
    {
        var rows = _partitions[partition.Value];
        var time = new ReplicaTime(Now, Wall + (long)ClockLead.TotalMilliseconds)
        {
            Majority = new MajorityTime { Reached = Wall, Slowest = Wall },
        };
        var view = new LogView(_ring, partition, time, 1, _ => true);
        var batch = new BatchContext(new RowDraft(rows), view, rows.Agenda, Options);
        var result = function(batch);
        batch.Flush();
        rows.Apply(batch);
        Warnings.AddRange(batch.Warnings ?? []);
        return result;
    }
}
