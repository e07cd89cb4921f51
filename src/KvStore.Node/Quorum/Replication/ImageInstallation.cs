using Akka.Actor;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;

namespace KvStore.Node.Replication;

/// <summary>
/// Replaces a partition's keys with an image, and completes its <see cref="ImageMark"/>. It runs on the partition's scanner, so
/// before the job with which the restarted replica would discard an unfinished image.
/// <para>Invariant: the completed mark's tree is that of the stored states.</para>
/// </summary>
internal sealed class ImageInstallation(IActorRef replica, HandoffMessages.InstallImage request, IActorRef requester)
    : DiskJob(replica, request.Partition)
{
    /// <summary>It must run after the replica's write of the mark.</summary>
    public override bool NeedsSnapshot => true;

    protected override IActorRef Recipient => requester;

    protected override (object Result, long BackgroundBytes) Run(LsmStore store)
    {
        try
        {
            return (new HandoffMessages.ImageFound(TryInstall(store)), 0);
        }
        catch (Exception failure) when (failure is StorageException or ObjectDisposedException)
        {
            // The disk is full or damaged, or the move has ended and disposed of the image. The replica discards what is there.
            return (new HandoffMessages.ImageFound(IsInstalled: false), 0);
        }
    }

    private bool TryInstall(LsmStore store)
    {
        // A restart of storage has lost the mark. The replica is then open, and its new writes would be erased.
        var unfinished = new ImageMark(request.Epoch, Summary: null);
        var isMarked = store.Get(DataKeys.Image(Partition)) is { } stored && ImageMark.Read(stored) == unfinished;
        if (!isMarked || ImageSummary.Read(request.Image.Attachment) is not { } summary) return false;

        request.Image.Commit();
        var batch = new WriteBatch();
        DeleteTransactions(store, summary.Tree, batch);
        batch.Put(DataKeys.Image(Partition), new ImageMark(request.Epoch, summary).ToBytes());
        return store.Write(batch, new WriteOptions { Durability = Durability.Group }).IsDone;
    }

    /// <summary>
    /// A prepared part in the image may have ended since. It would block its keys, and this replica would send it to the others
    /// again. The exchanges of the fill bring the parts that still exist.
    /// </summary>
    private void DeleteTransactions(LsmStore store, HashTree tree, WriteBatch batch)
    {
        var bucket = TransactionKeys.Bucket;
        var options = new IterateOptions { Prefix = DataKeys.States(Partition, bucket), FillCache = false };
        using var states = store.NewIterator(options);
        states.SeekToFirst();
        if (!states.Valid) return;
        for (; states.Valid; states.Next())
        {
            if (!DataKeys.TryReadState(states.Key, out _, out var name)
                || !SiblingSetCodec.TryRead(states.Value.ToArray(), out var state))
                throw new StorageException($"a record of a transaction in {Partition} is not a valid key state");
            tree.Update(Token.Of(name), before: state.Hash, after: 0);
        }
        (byte[] Begin, byte[] End)[] ranges =
        [
            DataKeys.StatesOf(Partition, bucket), DataKeys.PagesOf(Partition, bucket), DataKeys.DueOf(Partition, bucket),
            LeafIndex.Of(Partition, bucket),
        ];
        foreach (var (begin, end) in ranges) batch.DeleteRange(begin, end);
    }
}
