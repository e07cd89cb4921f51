using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Data;
using KvStore.Storage;

namespace KvStore.Node.Disk;

/// <summary>
/// Reads all states of a partition from a snapshot for the scrub, in bounded steps. It computes the root of their hash tree, and
/// checks that the due index has their entries. The reply is a <see cref="Result"/>.
/// </summary>
internal sealed class PartitionCheck(IActorRef replica, PartitionId partition) : DiskJob(replica, partition)
{
    private const int StepKeys = 4096, StepBytes = 1 << 20;

    private readonly List<BucketKey> _unreadable = [];
    private byte[]? _next;
    private ulong _root;
    private bool _lacksDueEntry;

    public override bool NeedsSnapshot => true;

    public override bool IsBackground => true;

    protected override (object Result, long BackgroundBytes) Run(LsmStore store)
    {
        try
        {
            var bytes = ReadStep(store);
            return (_next is null ? new Result(this, _root, _lacksDueEntry, _unreadable) : this, bytes);
        }
        catch (StorageException)
        {
            // The engine reports the damaged block to the healer, after which the replica rebuilds everything.
            return (new Result(this, Root: null, _lacksDueEntry, _unreadable), 0);
        }
    }

    private long ReadStep(LsmStore store)
    {
        var options = new IterateOptions
        {
            Prefix = DataKeys.States(Partition), LowerBound = _next, Snapshot = Snapshot, FillCache = false,
        };
        using var states = store.NewIterator(options);
        var bytes = 0L;
        states.SeekToFirst();
        for (var keys = 0; states.Valid && keys < StepKeys && bytes < StepBytes; keys++)
        {
            bytes += states.Key.Length + states.Value.Length;
            if (DataKeys.TryReadState(states.Key, out _, out var name)) Check(store, name, states.Value);
            states.Next();
        }
        _next = states.Valid ? states.Key.ToArray() : null;
        return bytes;
    }

    private void Check(LsmStore store, BucketKey name, ReadOnlySpan<byte> record)
    {
        if (!SiblingSetCodec.TryRead(record.ToArray(), out var state))
        {
            _unreadable.Add(name);
            return;
        }
        _root += HashTree.MarkOf(new KeyHash(name, state.Hash));
        if (!_lacksDueEntry && DueKey.Of(name, state) is { } due)
            _lacksDueEntry = !DueListing.Contains(store, DataKeys.Due(Partition, due), Snapshot);
    }

    /// <param name="Of">The check.</param>
    /// <param name="Root">The root of the readable states, or null if damage has ended the check.</param>
    /// <param name="LacksDueEntry">Whether a state has no entry in the due index, although it needs one.</param>
    /// <param name="Unreadable">The keys whose states cannot be decoded.</param>
    public sealed record Result(PartitionCheck Of, ulong? Root, bool LacksDueEntry, IReadOnlyList<BucketKey> Unreadable)
        : Wire.ILocalMessage;
}
