using System.Diagnostics;
using Akka.Actor;
using KvStore.Core.Identity;
using KvStore.Core.Images;
using KvStore.Node.Actors;
using KvStore.Node.Disk;
using KvStore.Node.Links;
using KvStore.Wire;

namespace KvStore.Node.Images;

/// <summary>
/// /user/kv/images: receives the messages of all image transfers. It passes those of a source to their
/// <see cref="ImageFetchActor"/>. For those of a receiver it performs the effects of an <see cref="ImageSource"/>, with one
/// <see cref="ImageExportActor"/> for each export. A child of the node supervisor. A restart ends all exports.
/// <para>Invariants: (1) it handles only messages that the link of a member has delivered; (2) it never waits for the disk, so
/// it answers receivers while their images are being prepared.</para>
/// </summary>
internal sealed class ImagesActor : ReceiveActor, IWithTimers
{
    private readonly ImageContext _context;
    private readonly ImageSource _source;
    private readonly List<ExportEffect> _effects = [];
    private readonly Dictionary<ulong, IActorRef> _exports = [];

    public ImagesActor(ImageContext context)
    {
        _context = context;
        _source = new ImageSource(context.Options, context.Routes.NextId);
        Receive<PeerRequest>(OnPeerRequest);
        Receive<ImageExportActor.Prepared>(prepared => Do(() => _source.OnPrepared(prepared.Export, prepared.Length, _effects)));
        Receive<ImageExportActor.Failed>(failed => Do(() => _source.OnFailed(failed.Export, failed.Failure, _effects)));
        Receive<Released>(OnReleased);
        Receive<Tick>(_ => Do(() => _source.OnTick(Now, _effects)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(ImageContext context) => LocalProps.Of(() => new ImagesActor(context));

    protected override SupervisorStrategy SupervisorStrategy() => KvSupervision.OfRequests;

    private void OnPeerRequest(PeerRequest request)
    {
        var peer = request.Origin.Peer;
        var ring = _context.Ring.Value!;

        // A node that has been removed keeps its link for a moment, and must not read any more data.
        if (!ring.Contains(peer) || request.Message is not ImageProtocol.ImageEnvelope envelope) return;
        switch (envelope.Message)
        {
            case ImageMessage.Open open when open.Partition.Value >= ring.PartitionCount:
                _context.Send(peer, new ImageMessage.Refused(open.Fetch, ImageFailure.NotReady));
                break;
            case ImageMessage.Open open:
                Do(() => _source.OnOpen(peer, open, Now, _effects));
                break;
            case ImageMessage.Read read:
                Do(() => _source.OnRead(peer, read, Now, _effects));
                break;
            case ImageMessage.Close close:
                Do(() => _source.OnClose(peer, close, _effects));
                break;
            default:
                PassToFetch(peer, envelope);
                break;
        }
    }

    private void PassToFetch(NodeId source, ImageProtocol.ImageEnvelope envelope)
    {
        var message = envelope.Message;
        if (_context.Routes.Find(source, message.Fetch) is { } fetch) fetch.Tell(new ImageFetchActor.Arrived(message));

        // The fetch has ended, or belonged to an earlier process. The source would hold its export until that expires.
        else if (message is ImageMessage.Offer or ImageMessage.Waiting)
            _context.Send(source, new ImageMessage.Close(message.Fetch, IsDamaged: false));
    }

    private void OnReleased(Released released)
    {
        _exports.Remove(released.Export);
        Do(() => _source.OnReleased(released.Export, _effects));
    }

    private void Do(Action step)
    {
        step();
        foreach (var effect in _effects) Perform(effect);
        _effects.Clear();
        if (!_source.IsIdle && !Timers.IsTimerActive(Tick.Instance))
            Timers.StartSingleTimer(Tick.Instance, Tick.Instance, _context.Options.ResendAfter);
    }

    private void Perform(ExportEffect effect)
    {
        switch (effect)
        {
            case ExportEffect.Send send:
                _context.Send(send.To, send.Message);
                break;
            case ExportEffect.Prepare prepare:
                var child = Context.ActorOf(ImageExportActor.Props(_context, prepare));
                _exports.Add(prepare.Export, Context.WatchWith(child, new Released(prepare.Export)));
                break;
            case ExportEffect.Serve serve:
                Serve(serve.Read);
                break;
            case ExportEffect.Release { Verifies: true } release:
                _exports[release.Export].Tell(ImageExportActor.VerifyAndStop.Instance);
                break;
            case ExportEffect.Release release:
                Context.Stop(_exports[release.Export]);
                break;
            default:
                throw new UnreachableException();
        }
    }

    private void Serve(ImageMessage.Read read)
    {
        var export = _exports[read.Export];
        var range = new ImageExportActor.SendRange(read.Offset, read.Length);

        // An image consists of stored bytes, so its size needs no correction for compression.
        var delay = _context.Disk.Pace.Take(PacedWork.Transfer, read.Length);
        if (delay == TimeSpan.Zero) export.Tell(range);
        else Context.System.Scheduler.ScheduleTellOnce(delay, export, range, Self);
    }

    private sealed record Released(ulong Export) : ILocalMessage;

    private sealed class Tick : ILocalMessage
    {
        public static readonly Tick Instance = new();
    }
}
