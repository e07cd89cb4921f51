using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Images;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Storage.Images;
using KvStore.Wire;

namespace KvStore.Node.Images;

/// <summary>
/// Fetches one image into files of the engine, by performing the effects of an <see cref="ImageFetch"/>. A child of the actor
/// that wants the image, which stops it. It blocks on the disk.
/// <para>Invariants: (1) the parent is told <see cref="Fetched"/> or <see cref="Failed"/>, once; (2) the actor owns the import,
/// so files that were not committed are deleted when it stops.</para>
/// </summary>
internal sealed class ImageFetchActor : ReceiveActor, IWithTimers
{
    private const int TicksPerResend = 4;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ImageContext _context;
    private readonly NodeId _source;
    private readonly ImageMessage.Open _open;
    private readonly ImageFetch _receiver;
    private RangeImport? _import;

    public ImageFetchActor(ImageContext context, NodeId source, PartitionId partition, ImageKind kind, RingEpoch epoch)
    {
        _context = context;
        _source = source;
        _open = new ImageMessage.Open(context.Routes.NextId(), partition, kind, epoch);
        _receiver = new ImageFetch(_open, context.Options);
        Receive<Arrived>(arrived => Do(effects => _receiver.OnMessage(arrived.Message, Now, effects)));
        Receive<Tick>(_ => Do(effects => _receiver.OnTick(Now, effects)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(ImageContext context, NodeId source, PartitionId partition, ImageKind kind, RingEpoch epoch) =>
        LocalProps.Of(() => new ImageFetchActor(context, source, partition, kind, epoch))
            .WithDispatcher(StorageSettings.ImageDispatcher);

    protected override void PreStart()
    {
        // The image would use the reserve of the disk, which the deletes that free space need.
        if (_context.Disk.IsFull)
        {
            Fail(ImageFailure.NoSpace, isDamaged: false);
            return;
        }
        _context.Routes.Add(_source, _open.Fetch, Self);
        _context.Transfers.Begin(_open.Fetch, new ImageTransfer(ImageDirection.In, _source, _open.Partition, _open.Kind));
        Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, _context.Options.ResendAfter / TicksPerResend);
        Do(effects => _receiver.Start(Now, effects));
    }

    protected override void PostStop()
    {
        End(isDamaged: false);
        _import?.Dispose();
    }

    private void Do(Action<List<FetchEffect>> step)
    {
        var effects = new List<FetchEffect>();
        _receiver.RoundTrip = _context.Health.Distances.RoundTripTo(_source);
        step(effects);
        _context.Transfers.Advance(_open.Fetch, _receiver.Appended, _receiver.Length);
        try
        {
            foreach (var effect in effects) Perform(effect);
        }
        catch (StorageException failure) when (!KvSupervision.IsLostDisk(failure))
        {
            _log.Warning(
                "The image of {Partition} from node {Node} is discarded, and nothing here has changed: {Reason}", _open.Partition,
                _source, failure.Message);
            var isDamaged = failure is CorruptionException or UnsupportedFormatException;
            Fail(isDamaged ? ImageFailure.Damaged : ImageFailure.NoSpace, isDamaged);
        }
    }

    private void Perform(FetchEffect effect)
    {
        switch (effect)
        {
            case FetchEffect.Send send:
                _context.Send(_source, send.Message);
                break;
            case FetchEffect.Append append:
                Import().Append(append.Bytes.Span);
                break;
            case FetchEffect.Finish:
                Import().Finish();
                End(isDamaged: false);
                _context.Transfers.CountReceived(_open.Kind);
                Context.Parent.Tell(new Fetched(Import()));
                break;
            case FetchEffect.Fail fail:
                Fail(fail.Failure, isDamaged: false);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private RangeImport Import()
    {
        if (_import is not null) return _import;
        var (begin, end) = ImageContext.RangeOf(_open.Partition, _open.Kind);
        _import = _context.Disk.Store.Images.BeginImport(begin, end);
        return _import;
    }

    /// <param name="failure">The reason.</param>
    /// <param name="isDamaged">Whether this node has found the damage, so that the source does not know of it yet.</param>
    private void Fail(ImageFailure failure, bool isDamaged)
    {
        End(isDamaged);
        _import?.Dispose();
        _import = null;
        Context.Parent.Tell(new Failed(failure));
    }

    private void End(bool isDamaged)
    {
        Do(effects => _receiver.End(isDamaged, effects));
        Timers.CancelAll();
        _context.Routes.Remove(_source, _open.Fetch);
        _context.Transfers.End(_open.Fetch);
    }

    /// <summary>To the parent: the files are durable. It may commit the image until it stops this actor.</summary>
    public sealed record Fetched(RangeImport Image) : ILocalMessage;

    /// <summary>To the parent: there is no image, and no file remains.</summary>
    public sealed record Failed(ImageFailure Failure) : ILocalMessage;

    /// <summary>From the <see cref="ImagesActor"/>: a message of the source. It may arrive after this actor stops.</summary>
    public sealed record Arrived(ImageMessage Message) : ILocalMessage, IDeadLetterSuppression;

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
