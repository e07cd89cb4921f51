using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Handoff;
using KvStore.Core.Identity;
using KvStore.Core.Images;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Images;
using KvStore.Node.Replication;
using KvStore.Storage.Images;
using KvStore.Wire;

namespace KvStore.Node.Handoff;

/// <summary>
/// Gives a future primary an image of a waiting partition: it fetches the files, vacates the replica, and has it install them. It
/// announces to all members when it has done so or has given up, and again whenever the move coordinator asks. A child of the
/// handoff actor, for one <see cref="Ring.ImageEpochOf"/> of the partition.
/// <para>Invariant: it announces only after the replica has confirmed that it has no image of another epoch.</para>
/// </summary>
internal sealed class ImageReceiverActor : ReceiveActor, IWithTimers
{
    /// <summary>An installation may wait for a compaction. After this time, the replica is asked for the outcome.</summary>
    private static readonly TimeSpan InstallTimeout = TimeSpan.FromSeconds(30);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly HandoffContext _context;
    private readonly PartitionId _partition;
    private readonly RingEpoch _epoch;
    private readonly ImageAttempts _attempts = new();
    private ImmutableArray<NodeId> _sources = [];
    private Step _step = Step.Asking;
    private IActorRef? _fetch;
    private RangeImport? _image;

    public ImageReceiverActor(HandoffContext context, PartitionId partition, RingEpoch epoch)
    {
        _context = context;
        _partition = partition;
        _epoch = epoch;
        Receive<ReplicaProtocol.PrepareImage>(OnAsked);
        Receive<HandoffMessages.ImageFound>(OnFound, _ => _step is Step.Asking or Step.Installing);
        Receive<NextAttempt>(_ => Fetch());
        Receive<ImageFetchActor.Fetched>(OnFetched, _ => _step == Step.Fetching);
        Receive<ImageFetchActor.Failed>(failed => OnFailed(failed.Failure), _ => _step == Step.Fetching);
        Receive<VacateActor.Ended>(OnVacated, _ => _step == Step.Vacating);
        Receive<InstallOverdue>(_ => AskReplica());
    }

    private enum Step
    {
        /// <summary>The replica may have an image from before a restart.</summary>
        Asking,
        Pausing,
        Fetching,
        Vacating,
        Installing,
        Prepared,
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(HandoffContext context, PartitionId partition, RingEpoch epoch) =>
        LocalProps.Of(() => new ImageReceiverActor(context, partition, epoch));

    /// <summary>A child that restarted would have lost its files or its vacancy, so the whole attempt begins again.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Escalate);

    private void OnAsked(ReplicaProtocol.PrepareImage request)
    {
        _sources = request.Sources;
        if (_step == Step.Asking) AskReplica();
        else if (_step == Step.Prepared) Announce();
    }

    private void AskReplica()
    {
        _step = Step.Asking;
        _context.Replicas.Tell(new HandoffMessages.FindImage(_partition, _epoch));
    }

    private void OnFound(HandoffMessages.ImageFound found)
    {
        Timers.CancelAll();
        if (found.IsInstalled) End();
        else if (_image is null) Fetch();
        else OnFailed(ImageFailure.TimedOut);
    }

    private void Fetch()
    {
        if (_attempts.NextOf(_sources) is not { } source)
        {
            EndWithoutImage("no source has supplied one");
            return;
        }
        _step = Step.Fetching;
        _fetch = Context.ActorOf(ImageFetchActor.Props(_context.Images, source, _partition, ImageKind.Keys, _epoch));
    }

    private void OnFailed(ImageFailure failure)
    {
        if (failure == ImageFailure.TooSmall)
        {
            End();
            return;
        }
        StopFetch();
        if (failure == ImageFailure.NotReady) _attempts.OnDeclined();
        else _attempts.OnFailed();
        _step = Step.Pausing;
        Timers.StartSingleTimer(nameof(NextAttempt), new NextAttempt(), _attempts.Pause);
    }

    /// <summary>The node remains a fallback while the files arrive, which may take minutes.</summary>
    private void OnFetched(ImageFetchActor.Fetched fetched)
    {
        _step = Step.Vacating;
        _image = fetched.Image;
        Context.ActorOf(VacateActor.Props(_context, _partition, isForImage: true));
    }

    private void OnVacated(VacateActor.Ended vacated)
    {
        // The node has acknowledged writes as a fallback, and could not hand them over. The image would erase them.
        if (vacated.Vacancy is not { } vacancy)
        {
            EndWithoutImage("this node holds writes for an unreachable primary");
            return;
        }
        _step = Step.Installing;
        _context.Replicas.Tell(new HandoffMessages.InstallImage(_partition, vacancy, _epoch, _image!));
        Timers.StartSingleTimer(nameof(InstallOverdue), new InstallOverdue(), InstallTimeout);
    }

    private void EndWithoutImage(string reason)
    {
        _log.Warning("Partition {Partition} moves here key by key instead of as an image, because {Reason}", _partition, reason);
        End();
    }

    private void End()
    {
        StopFetch();
        _step = Step.Prepared;
        Announce();
    }

    /// <summary>Deletes the image's files, unless they are installed.</summary>
    private void StopFetch()
    {
        if (_fetch is not null) Context.Stop(_fetch);
        _fetch = null;
        _image = null;
    }

    private void Announce() => _context.Announce(new ReplicaProtocol.ImagePrepared(_context.Self, _partition, _epoch));

    private sealed class NextAttempt : ILocalMessage;

    private sealed class InstallOverdue : ILocalMessage;
}
