using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.HandoffStreams;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.Replication;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.HandoffStreams;

/// <summary>
/// Streams one partition from an engine snapshot to another node, by performing the effects of its <see cref="HandoffSender"/>. A
/// child of the handoff actor, on the scanners' dispatcher. It stops when everything is acknowledged, when the receiver cancels,
/// or after an idle timeout, after which the receiver requests the stream again.
/// <para>Invariant: the snapshot is taken only after the replica has confirmed that it is complete and has fenced the
/// epoch.</para>
/// </summary>
internal sealed class SourceActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly StreamContext _context;
    private readonly HandoffId _handoff;
    private readonly HandoffSender _sender;
    private readonly List<HandoffEffect> _effects = [];

    /// <summary>The number of the node's outgoing streams, which the parent updates.</summary>
    private readonly StrongBox<int> _streams;

    private StoreSnapshot? _snapshot;
    private ulong _generation;

    public SourceActor(StreamContext context, HandoffId handoff, StrongBox<int> streams)
    {
        (_context, _handoff, _streams) = (context, handoff, streams);
        _sender = new HandoffSender(handoff, context.Options);
        Receive<NodeProtocol.HandoffEnvelope>(envelope => Do(() => _sender.OnMessage(envelope.Message, _effects)));
        Receive<HandoffMessages.SourceReady>(OnReady);
        Receive<ReadNext>(OnReadNext);
        Receive<ReceiveTimeout>(_ => Context.Stop(Self));
        SetReceiveTimeout(IdleTimeout);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(StreamContext context, HandoffId handoff, StrongBox<int> streams) =>
        LocalProps.Of(() => new SourceActor(context, handoff, streams)).WithDispatcher(StorageSettings.ScanDispatcher);

    protected override void PostStop() => _snapshot?.Dispose();

    private void Do(Action step)
    {
        if (_context.Health.Distances is { IsEmpty: false } distances)
            _sender.Window =
                _context.Options.WindowOf(distances.RoundTripTo(_handoff.Receiver), Volatile.Read(ref _streams.Value));
        step();
        var effects = _effects.ToArray();
        _effects.Clear();
        foreach (var effect in effects) Perform(effect);
        if (_sender.IsComplete) Context.Stop(Self);
    }

    private void Perform(HandoffEffect effect)
    {
        switch (effect)
        {
            case HandoffEffect.Send send:
                _context.NodeOf(send.To).Tell(new NodeProtocol.HandoffEnvelope(_context.Self, send.Message));
                break;
            case HandoffEffect.TakeSnapshot take:
                Release();
                _generation = take.Generation;
                _context.Replicas.Tell(
                    new HandoffMessages.PrepareSource(_handoff.Partition, _handoff.Epoch, take.Generation, _handoff.Receiver));
                break;
            case HandoffEffect.Read read:
                var delay = _context.Disk.Pace.TakeTransfer(read.Bytes);
                Timers.StartSingleTimer(nameof(ReadNext), new ReadNext(read.Generation, read.After, read.Bytes), delay);
                break;
            case HandoffEffect.ReleaseSnapshot:
                Release();
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void OnReady(HandoffMessages.SourceReady ready)
    {
        if (ready.Generation != _generation || _snapshot is not null) return;
        _snapshot = _context.Disk.Store.Snapshot();
        // A damaged block may have been dropped since the replica replied. The receiver asks again.
        var damage = _context.Disk.Damage;
        if (damage.IsSuspended(_handoff.Partition) || damage.LossOf(_handoff.Partition) != ReplicaLoss.None)
        {
            Context.Stop(Self);
            return;
        }
        Do(() => _sender.OnSnapshot(ready.Generation, ready.Seen, _effects));
    }

    private void OnReadNext(ReadNext read)
    {
        if (_snapshot is null || read.Generation != _generation) return;
        ImmutableArray<HandoffItem> items;
        bool isEnd;
        try
        {
            items = Read(read, out isEnd);
        }
        catch (StorageException e)
        {
            // A source with a hole cannot make another replica complete, so the move waits until the hole is repaired.
            _log.Error(e, "Partition {Partition} cannot be read to copy it to node {Node}. The move waits until it can be read",
                _handoff.Partition, _handoff.Receiver);
            Context.Stop(Self);
            return;
        }
        Do(() => _sender.OnRead(read.Generation, items, isEnd, _effects));
    }

    private ImmutableArray<HandoffItem> Read(ReadNext read, out bool isEnd)
    {
        var items = ImmutableArray.CreateBuilder<HandoffItem>();
        using var states = _context.Disk.Store.NewIterator(new IterateOptions
        {
            Prefix = DataKeys.States(_handoff.Partition),
            Snapshot = _snapshot,
            FillCache = false,
        });
        if (read.After is { } after) states.Seek([.. DataKeys.State(_handoff.Partition, after), 0]);
        else states.SeekToFirst();
        var bytes = 0;
        for (; states.Valid && bytes < read.Bytes; states.Next())
        {
            var value = states.Value.ToArray();
            if (!DataKeys.TryReadState(states.Key, out _, out var name) || !SiblingSetCodec.TryRead(value, out var set))
                throw new StorageException($"a record in {_handoff.Partition} is not a valid key state");
            var sent = WithCells(name, set);
            bytes += states.Key.Length + value.Length + (sent == set ? 0 : (int)sent.Cells.Bytes);
            items.Add(HandoffItem.Of(name, sent));
        }
        // A large value exceeds the size that was reserved for its batch, and delays the next one instead.
        if (bytes > read.Bytes) _context.Disk.Pace.TakeTransfer(bytes - read.Bytes);
        isEnd = !states.Valid;
        return items.DrainToImmutable();
    }

    /// <summary>
    /// Replaces the digest of an object of few pages with its cells. A fetch of each would be slow, and would bypass the
    /// bandwidth limit.
    /// </summary>
    private SiblingSet WithCells(BucketKey name, SiblingSet set)
    {
        if (!set.Cells.IsLarge || set.Cells.Bytes > _context.ReplicaOptions.MaxStreamedObjectBytes) return set;
        var cells = set.Cells.On(new StoredPages(_context.Disk.Store, _context.Self, _handoff.Partition, _snapshot), name);
        try
        {
            return set.With(CellMap.Of(type => [.. cells.All(type)]));
        }
        catch (CellsException)
        {
            // The receiver's fetch finds the damage too, and reports it to the replica.
            return set;
        }
    }

    private void Release()
    {
        _snapshot?.Dispose();
        _snapshot = null;
    }

    private sealed record ReadNext(ulong Generation, BucketKey? After, int Bytes) : ILocalMessage;
}
