using Akka.Actor;
using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Node.Changes;
using KvStore.Node.Disk;
using KvStore.Node.Membership;
using KvStore.Wire;
using static KvStore.Wire.ChangeListProtocol;

namespace KvStore.Node.Feeds;

/// <summary>
/// /user/kv/changes: serves this node's change lists to all members, and trims them. It keeps nothing for a reader.
/// </summary>
internal sealed class ChangeListsActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan TrimEvery = TimeSpan.FromSeconds(5);

    private readonly NodeDisk _disk;
    private readonly CurrentRing _ring;
    private readonly IActorRef _storage;
    private int _trimming;

    public ChangeListsActor(NodeDisk disk, CurrentRing ring, IActorRef storage)
    {
        _disk = disk;
        _ring = ring;
        _storage = storage;
        Receive<ListChanges>(OnList);
        Receive<TrimDue>(_ => Trim());
        Receive<TrimListJob.Trimmed>(_ => _trimming = Math.Max(0, _trimming - 1));
        Receive<StorageProtocol.StorageRestarted>(_ => _trimming = 0);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(NodeDisk disk, CurrentRing ring, IActorRef storage) =>
        LocalProps.Of(() => new ChangeListsActor(disk, ring, storage));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(StorageProtocol.StorageRestarted));
        Timers.StartPeriodicTimer(nameof(TrimDue), new TrimDue(), TrimEvery);
    }

    private void OnList(ListChanges request)
    {
        if (_ring.Value!.Epoch < request.Epoch)
        {
            Sender.Tell(new ChangesListed(Page: null));
            return;
        }

        var end = _disk.ChangeLists.EndOf(request.Bucket).Last;
        if (request.After is not { } after) Reply(ListPage.AtEnd(end));
        else if (after >= end) Reply(PageAtOrBeyond(end, after));
        else _storage.Tell(new ReadListJob(Sender, request.Bucket, after, LimitOf(request, end), end));
    }

    private static RecordNumber LimitOf(ListChanges request, RecordNumber end) =>
        request.Through is { } through && through > request.After && through < end ? through : end;

    /// <summary>
    /// A crash may have lost records that the reader has seen. Only a reverted disk gives their numbers out again.
    /// </summary>
    private ListPage PageAtOrBeyond(RecordNumber end, RecordNumber after)
    {
        var isReverted = after > end && after.Start >= _disk.ChangeLists.Start;
        return isReverted ? ListPage.AtEnd(end, hasGap: true) : ListPage.AtEnd(after);
    }

    private void Reply(ListPage page) => Sender.Tell(new ChangesListed(page));

    private void Trim()
    {
        if (_trimming > 0) return;
        foreach (var bucket in _disk.ChangeLists.Buckets)
        {
            _trimming++;
            _storage.Tell(TrimOf(bucket));
        }
    }

    private TrimListJob TrimOf(BucketName bucket) =>
        new(Self, bucket, _ring.Value!.Buckets.Find(bucket)?.Feed, _disk.ChangeLists.EndOf(bucket), _disk.WallMilliseconds)
        {
            FreesSpace = _disk.IsFull,
        };

    private sealed class TrimDue : ILocalMessage;
}
