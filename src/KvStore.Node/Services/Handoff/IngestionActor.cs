using Akka.Actor;
using Akka.Event;
using KvStore.Core.Calls;
using KvStore.Core.Handoff;
using KvStore.Node.Actors;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Handoff;

/// <summary>
/// Writes the batches of a stream into whole tables, and has the replica add each to the engine. A child of a fill, which gives
/// it one batch at a time, on the scanners' dispatcher. It stops, discarding its open table, as soon as a batch must be merged
/// or anything fails. The fill then resumes from its progress on disk.
/// <para>Invariant: a batch is reported as stored only when it and all earlier ones are in the engine.</para>
/// </summary>
internal sealed class IngestionActor : ReceiveActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HandoffContext _context;
    private StreamedTable? _table;
    private Append _last = null!;

    public IngestionActor(HandoffContext context)
    {
        _context = context;
        Receive<Append>(OnAppend);
        Receive<ReplicaProtocol.ReplicaStored>(_ => OnIngested());
        Receive<ReplicaProtocol.ReplicaRefused>(refused =>
        {
            if (refused.Refusal == Refusal.ConditionFailed) Context.Stop(Self);
            else Timers.StartSingleTimer(nameof(Retry), new Retry(), context.RetryPause);
        });
        Receive<Retry>(_ => Offer());
        Receive<GiveUp>(_ => Context.Stop(Self));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(HandoffContext context) =>
        LocalProps.Of(() => new IngestionActor(context)).WithDispatcher(StorageSettings.ScanDispatcher);

    /// <summary>The batches of the open table are lost, so the stream must not continue.</summary>
    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    protected override void PostStop() => _table?.Dispose();

    private void OnAppend(Append append)
    {
        var store = (_last = append).Store;
        try
        {
            _table ??= new StreamedTable(_context.Disk.Store, store.Handoff.Partition, store.After, _context.ReplicaOptions);
            if (!_table.TryAdd([.. store.States])) Context.Stop(Self);
            else if (!_table.IsFull && !store.Progress.IsComplete) Context.Parent.Tell(new Appended(append.Session, store));
            else
            {
                _table.Finish();
                Timers.StartSingleTimer(nameof(GiveUp), new GiveUp(), _context.StoreTimeout);
                Offer();
            }
        }
        catch (StorageException e)
        {
            _log.Warning("A table of partition {0} was not written, so its keys are copied one by one: {1}",
                store.Handoff.Partition, e.Message);
            Context.Stop(Self);
        }
    }

    private void Offer() => _context.Replicas.Tell(new HandoffMessages.IngestTable(_last.Store.Handoff.Partition, _table!));

    private void OnIngested()
    {
        Timers.CancelAll();
        _table!.Dispose();
        _table = null;
        Context.Parent.Tell(new HandoffBatchActor.BatchStored(_last.Session, _last.Store));
    }

    /// <summary>The next batch. The reply is <see cref="Appended"/> or <see cref="HandoffBatchActor.BatchStored"/>.</summary>
    public sealed record Append(ulong Session, HandoffEffect.Store Store) : ILocalMessage;

    /// <summary>The batch is in the open table. It is not durable, so its progress must not be saved.</summary>
    public sealed record Appended(ulong Session, HandoffEffect.Store Store) : ILocalMessage;

    private sealed class Retry : ILocalMessage;

    private sealed class GiveUp : ILocalMessage;
}
