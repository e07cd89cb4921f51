using Akka.Actor;
using Akka.Event;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Node.Actors;
using KvStore.Node.Calls;
using KvStore.Node.Membership;
using KvStore.Node.Pauses;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>
/// Holds one request while its bucket is paused, by a <see cref="BucketRenewal"/> or a <see cref="WritePause"/>. A child of the
/// coordinator. It returns the request to the coordinator when it may run, or else refuses it.
/// </summary>
internal sealed class WaitingRequest : ReceiveActor, IWithTimers
{
    /// <summary>The part of its budget that a request may wait. The rest is for running it, or delivering the refusal.</summary>
    private const double ShareOfBudget = 0.75;

    private readonly RequestContext _context;
    private readonly ClientProtocol.IClientRequest _request;
    private readonly RequestEnvelope _envelope;
    private readonly BucketDefinition? _bucket;
    private readonly WritePause? _pause;
    private readonly TimeSpan _began = Now;
    private bool _awaitsPause;

    public WaitingRequest(RequestContext context, RequestEnvelope envelope, WritePause? pause)
    {
        _pause = pause;
        _awaitsPause = pause is not null;
        _context = context;
        _envelope = envelope;
        _request = envelope.Request;
        _bucket = context.Ring.Buckets.Find(_request.Key.Bucket);
        Receive<CurrentRing.RingChanged>(_ => ResumeIfAllowed());
        Receive<PauseEnded>(_ =>
        {
            _awaitsPause = false;
            ResumeIfAllowed();
        });
        Receive<ReceiveTimeout>(_ =>
        {
            envelope.Reply(_awaitsPause ? StillListing() : StillPaused());
            Context.Stop(Self);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(RequestContext context, RequestEnvelope envelope, WritePause? pause) =>
        LocalProps.Of(() => new WaitingRequest(context, envelope, pause));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(CurrentRing.RingChanged));
        Timers.StartSingleTimer(nameof(ReceiveTimeout), ReceiveTimeout.Instance, _request.Budget * ShareOfBudget);
        var self = Self;
        _pause?.WhenEnded(() => self.Tell(new PauseEnded(), ActorRefs.NoSender));
        ResumeIfAllowed();
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        Context.Parent.Tell(RequestEnded.Instance);
    }

    private void ResumeIfAllowed()
    {
        if (_awaitsPause || _context.Ring.Pauses(_request.Key.Bucket)) return;
        var waited = Now - _began;
        var rest = Times.Longest(_request.Budget - waited, TimeSpan.Zero);
        var resumed = _envelope with { Request = RelativeExpiry.Postponed(_request, waited) };
        if (IsForFormerPolicy()) _envelope.Reply(PolicyChanged());
        else Context.Parent.Tell(new Resumed(resumed, rest) { NeedsPass = _pause is not null });
        Context.Stop(Self);
    }

    /// <summary>A command runs under any policy, but the sender of a plain write has chosen its form for the old one.</summary>
    private bool IsForFormerPolicy()
    {
        var now = _context.Ring.Buckets.Find(_request.Key.Bucket);
        var hasChanged = _bucket is not null && now is not null && now.IsStrong != _bucket.IsStrong;
        return hasChanged && _request is not ClientProtocol.RunCommand;
    }

    private ClientProtocol.BadRequest StillPaused() => ClientProtocol.BadRequest.Temporary(
        _request.Request,
        $"Bucket '{_request.Key.Bucket}' is paused while its settings change; nothing was done. Try again. "
        + "If this lasts, check that a majority of the nodes is up.");

    private ClientProtocol.BadRequest StillListing() =>
        ClientProtocol.BadRequest.Temporary(_request.Request, WritePause.RefusalIn(_request.Key.Bucket));

    private ClientProtocol.BadRequest PolicyChanged() => ClientProtocol.BadRequest.Temporary(
        _request.Request, $"Bucket '{_request.Key.Bucket}' has just got another policy; nothing was done. Try again.");

    /// <summary>A request that may run now, with its remaining budget.</summary>
    public sealed record Resumed(RequestEnvelope Envelope, TimeSpan Budget) : ILocalMessage
    {
        /// <summary>Whether it has yet to pass the <see cref="WriteGate"/>.</summary>
        public bool NeedsPass { get; init; }
    }

    private sealed record PauseEnded : ILocalMessage, IDeadLetterSuppression;
}
