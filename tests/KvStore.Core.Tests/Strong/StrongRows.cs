using KvStore.Core.Clocks;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Rows;
using KvStore.Core.Strong;
using KvStore.Core.StrongCalls;
using KvStore.Core.Tests.PartitionLogs;
using KvStore.Core.Tests.Placement;

namespace KvStore.Core.Tests.Strong;

/// <summary>The rows of one partition without replication. Each call of <see cref="Run"/> is one batch.</summary>
internal sealed class StrongRows
{
    private ulong _sequence;

    public Ring Ring { get; set; } = LogWorld.RingOf([Rings.Node(1)]);

    public long Wall { get; set; } = LogWorld.Epoch;

    public MajorityTime Majority { get; set; }

    public MemoryLog Disk { get; set; } = MemoryLog.Empty;

    public LogAgenda Agenda { get; private set; }

    /// <summary>The changes of the last batch.</summary>
    public RowWrite[] Written { get; private set; } = [];

    public LogOptions Options { get; set; } = new();

    public BucketRows Bucket => new(Ring.Buckets.Find(LogWorld.Bucket.Name)!);

    public IEnumerable<Row> PagesUnder(string name)
    {
        var key = LogWorld.KeyOf(name).Key;
        return Disk.Scan(new RowRange(Bucket.Page(key, 0), Bucket.Page(key, long.MaxValue)));
    }

    public LogResult Run(IRowFunction function, CallIdentity? identity = null) => Run([(function, identity)])[0];

    public LogResult[] Run(IEnumerable<(IRowFunction Function, CallIdentity? Identity)> calls)
    {
        var time = new ReplicaTime(default, Wall) { Majority = Majority };
        var view = new LogView(Ring, Ring.PartitionOf(LogWorld.KeyOf("a")), time, 1, _ => true);
        var batch = new BatchContext(new RowDraft(Disk), view, Agenda, Options);
        var results = calls
            .Select(call =>
                call.Function.Run(batch, call.Identity ?? new CallIdentity(new RequestId(9, ++_sequence), _sequence - 1)))
            .ToArray();
        batch.Flush();
        Written = batch.Rows.ToWrites();
        Agenda = batch.Agenda;
        Disk = Disk.With(Written);
        return results;
    }

    /// <summary>Sends a request in its encoded form, and returns its reply.</summary>
    public ReadOnlyMemory<byte> Ask(RowRequest request, CallIdentity? identity = null) =>
        Run(RowRequest.Decode(request.Encode())!, identity).EncodedReply();

    public object? Do(string key, StrongOperation command, CallIdentity? identity = null) =>
        Run(new StrongCommand(LogWorld.KeyOf(key), command), identity).Answer switch
        {
            StrongCommand.Decided decided => decided.Outcome,
            var other => (object?)other,
        };

    public ulong Put(string key, byte value, long expiresAt = 0) =>
        ((StrongOutcome.Done)Do(key, new StrongOperation.Put(new[] { value }) { ExpiresAt = expiresAt })!).Version;

    public (int? Value, ulong Version) Get(string key) =>
        (StrongOutcome.Done)Do(key, new StrongOperation.Get())! is var done
            ? (done.Value.Data?.Span[0], done.Version)
            : default;

    public long Count() => CountStrongKeys.ReadReply(Ask(new CountStrongKeys(LogWorld.Bucket.Name))).Totals.Keys;

    /// <summary>Lets time pass, with the sweeps that become due.</summary>
    public void Wait(TimeSpan time)
    {
        var end = Wall + (long)time.TotalMilliseconds;
        while (Agenda.DueAt != 0 && Agenda.DueAt <= end)
        {
            Wall = Math.Max(Wall, Agenda.DueAt);
            Run(StrongSweep.Instance);
        }
        Wall = end;
    }
}

/// <summary>Replaces the values of some keys by a function of their present values.</summary>
internal sealed class Edit(string[] names, Func<StrongValue[], StrongValue?[]> edit)
    : StrongFunction(LogWorld.Bucket.Name, [.. names.Select(name => LogWorld.KeyOf(name).Key)])
{
    public override bool IsRead => false;

    protected override StrongDecision Decide(
        BatchContext batch, IReadOnlyList<StrongKey> keys, StrongValue?[] changes, int evaluation)
    {
        foreach (var (i, change) in edit([.. keys.Select(key => key.Value)]).Index())
            changes[i] = change is { } value ? value with { Version = keys[i].Value.Version + 1 } : null;
        return StrongDecision.Of(new byte[1]);
    }
}
