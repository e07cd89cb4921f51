using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Images;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.Images;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Replication;

/// <summary>
/// A replica's part in moving its keys as an image. A source exports them. A receiver stays closed while it has an
/// <see cref="ImageMark"/>, and then adopts or discards the image. Owned by one replica; not thread-safe.
/// <para>Invariants: (1) an exported tree is that of the exported states; (2) no request sees an image before it is
/// adopted.</para>
/// </summary>
internal sealed class ReplicaImages(ReplicaContext context, ReplicaComponents parts)
{
    /// <summary>The size of a state beside its key and value, which the counts leave out.</summary>
    private const int BytesPerState = 32;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    /// <summary>The epoch of the installed image that waits for its move, or null.</summary>
    private RingEpoch? _kept;

    /// <summary>Whether the replica is closed for too long for requests to be queued.</summary>
    public bool IsHeld { get; private set; }

    /// <summary>Whether an installed image waits for its move. Nothing is then being written.</summary>
    public bool IsKept => _kept is not null;

    private Replica Replica => parts.Driver.Replica;

    /// <summary>Call it when the replica is open and has no pending effect.</summary>
    public void Export(ExportImage export)
    {
        if (WhyNotExport(export.Epoch, export.Receiver) is { } failure)
        {
            export.Request.Decline(failure);
            return;
        }

        // The tree has the stores that were sent so far. If the image had one more or less, the receiver's tree could equal
        // those of the other primaries while it lacks a key, and no exchange would ever bring that key.
        var summary = new ImageSummary(Replica.Fence, Replica.Tree).ToBytes();
        var store = context.Disk.Store;
        parts.Disk.AfterWrites(() => export.Request.Capture(store, summary));
    }

    public void OnOpening()
    {
        IsHeld = false;
        _kept = null;
    }

    /// <summary>Returns whether the replica opens with the image. Otherwise it stays closed, and opens again later.</summary>
    public bool Adopts(ImageMark mark, bool hasLostRecords)
    {
        // The healer has dropped a damaged block, so the tree in the mark is not that of the states.
        var use = hasLostRecords ? ImageUse.Discard : mark.UseIn(context.Ring, parts.Partition, context.Self);
        IsHeld = use != ImageUse.Adopt;
        if (use == ImageUse.Keep) _kept = mark.Epoch;
        if (use == ImageUse.Discard) parts.Disk.Send(new Discarding(parts.Disk.Owner, parts.Partition, mark));
        return use == ImageUse.Adopt;
    }

    /// <summary>Opens the replica again if a new ring has begun or ended the move for which its image waits.</summary>
    public void FollowRing()
    {
        if (_kept is { } epoch && !ImageMark.IsAwaited(context.Ring, parts.Partition, epoch)) parts.Session.Open();
    }

    public void OnDiscarded(Discarded result)
    {
        if (!IsHeld || IsKept) return;
        if (result.HasFailed) parts.Slot.Timers.Start(nameof(Discarded), new Discarded(HasFailed: false), RetryAfter);
        else parts.Session.Open();
    }

    public void Find(HandoffMessages.FindImage request, Requester from)
    {
        FollowRing();
        var isKnown = IsKept || parts.Lifecycle.IsOpen;
        if (isKnown) parts.Slot.Pass.Reply(from, new HandoffMessages.ImageFound(IsInstalled: _kept == request.Epoch));
        else if (parts.Lifecycle.HasRoom) parts.Lifecycle.Queue(request, from);
    }

    private ImageFailure? WhyNotExport(RingEpoch epoch, NodeId receiver)
    {
        // A source that does not know of the move yet would still agree to reap keys that are in the image.
        if (!ImageMark.IsAwaited(context.Ring, parts.Partition, epoch)) return ImageFailure.NotReady;

        var size = parts.Driver.Size;
        var keys = Math.Max(size.Keys, parts.Counts.KeysOf(static _ => true));
        var isSizeKnown = keys > 0 || Replica.Tree.IsComplete;
        var least = context.Options.ImageFromBytesAt(context.Peers.Distances.PresumedRoundTripTo(receiver));
        if (isSizeKnown && size.Bytes + (keys * BytesPerState) < least) return ImageFailure.TooSmall;

        // A source that has lost a block may show the older versions that the block had hidden, or lack pages.
        return Replica.Meta.IsCompletePrimary && Replica.Tree.IsComplete ? null : ImageFailure.NotReady;
    }

    /// <summary>The mark that the replica has read is gone, unless the disk has refused the deletion.</summary>
    public sealed record Discarded(bool HasFailed) : ILocalMessage;

    /// <summary>Deletes the keys with the mark, unless an <see cref="ImageInstallation"/> has completed it meanwhile.</summary>
    private sealed class Discarding(IActorRef replica, PartitionId of, ImageMark seen) : DiskJob(replica, of)
    {
        protected override (object Result, long BackgroundBytes) Run(LsmStore store)
        {
            try
            {
                if (IsUnchanged(store)) Delete(store);
                return (new Discarded(HasFailed: false), 0);
            }
            catch (StorageException)
            {
                return (new Discarded(HasFailed: true), 0);
            }
        }

        private bool IsUnchanged(LsmStore store) =>
            store.Get(DataKeys.Image(Partition)) is { } bytes && ImageMark.Read(bytes) is var stored
            && stored.Epoch == seen.Epoch && (stored.Summary is null) == (seen.Summary is null);

        private void Delete(LsmStore store)
        {
            var (begin, end) = DataKeys.KeysOf(Partition);
            var batch = new WriteBatch().DeleteRange(begin, end).Delete(DataKeys.Image(Partition));
            store.Write(batch, new WriteOptions { UsesReserve = true }).ThrowIfRefused();
        }
    }
}
