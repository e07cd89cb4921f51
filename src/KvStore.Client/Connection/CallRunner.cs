using Akka.Actor;
using KvStore.Client.Requests;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Client.Connection;

/// <summary>
/// Drives each call in flight through its <see cref="RequestRun"/>. Owned by the client's actor; not thread-safe.
/// <para>Invariants: (1) each call gets exactly one result, by its deadline; (2) no two calls share a request id, because each
/// incarnation of the actor has its own session ids.</para>
/// </summary>
internal sealed class CallRunner(
    RingFollower follower, RunPlanner planner, CallOutcomes outcomes, NodeWatch nodes, WakeTimer timer)
{
    /// <summary>The pause between runs of a call while the client's ring and the nodes' disagree on its bucket.</summary>
    private static readonly TimeSpan RingSpreadPause = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<RequestId, PendingCall> _calls = [];
    private readonly PriorityQueue<RequestId, TimeSpan> _due = new();
    private readonly List<RunEffect> _effects = [];
    private ulong _sequence;
    private ulong _commands;
    private ulong _settled;

    public required ulong Session { private get; init; }

    /// <summary>
    /// The session id for commands. They have their own sequence, so that nodes can be told up to which number they may discard
    /// remembered replies.
    /// </summary>
    public required ulong CommandSession { private get; init; }

    public int Count => _calls.Count;

    public void Start(ClientCall call, IQuestion requester)
    {
        var now = timer.Now;
        var id = NextIdFor(call);
        var deadline = now + call.Timeout;
        var pending = new PendingCall(call, id, requester, now, deadline, planner.NewRun(call, deadline, _sequence));
        _calls.Add(id, pending);
        pending.Run.Start(now, _effects);
        Perform(pending);
    }

    public void OnVerdict(ReplyVerdict verdict, Address sender)
    {
        var from = follower.NodeAt(sender);
        var now = timer.Now;
        if (from is { } node) nodes.OnReply(node, verdict, now);
        if (!_calls.TryGetValue(verdict.Request, out var pending)) return;
        pending.Call.Server?.Value = sender;
        if (DisagreesOnBucket(pending, verdict))
        {
            verdict = verdict with { IsFinal = false };
            follower.Refresh();
        }
        pending.Run.OnReply(verdict, from, now, _effects);
        Perform(pending);
    }

    public void OnWake(TimeSpan now)
    {
        // A call that has finished needs no timer.
        while (_due.TryPeek(out var id, out var at) && (at <= now || !_calls.ContainsKey(id)))
        {
            _due.Dequeue();
            if (!_calls.TryGetValue(id, out var pending)) continue;
            pending.Run.OnDue(now, _effects);
            Perform(pending);
        }
        if (_due.TryPeek(out _, out var next)) timer.WakeBy(next);
    }

    public void OnSlow(NodeId node, TimeSpan now)
    {
        foreach (var pending in _calls.Values.ToList())
        {
            pending.Run.OnSlow(node, now, _effects);
            Perform(pending);
        }
    }

    /// <summary>A watch does not wait for its timeout if its reply cannot arrive.</summary>
    public void OnUnreachable(NodeRoute route)
    {
        foreach (var pending in _calls.Values.Where(call => call.WatchRoute == route).ToList()) Finish(pending, last: null);
    }

    public void Stop()
    {
        foreach (var pending in _calls.Values) pending.Requester.Answer(pending.ResultIfLost());
    }

    private RequestId NextIdFor(ClientCall call) => call switch
    {
        CommandCall => new RequestId(CommandSession, ++_commands),
        WriteCall { Id: { } given } => given,
        _ => new RequestId(Session, ++_sequence),
    };

    private bool DisagreesOnBucket(PendingCall pending, ReplyVerdict? verdict) =>
        pending.DisagreesOnBucket(verdict, follower.Ring, follower.ChangedIn.Value);

    private void Perform(PendingCall pending)
    {
        for (var i = 0; i < _effects.Count; i++)
        {
            if (_effects[i] is RunEffect.Send send) Send(pending, send);
            else if (_effects[i] is RunEffect.Finish finish) Finish(pending, finish.Last);
        }
        _effects.Clear();
        if (pending.Run.IsFinished) return;
        var due = pending.Run.DueAt;
        // Dropping the entries of finished calls keeps the heap small.
        while (_due.TryPeek(out var first, out _) && !_calls.ContainsKey(first)) _due.Dequeue();
        _due.Enqueue(pending.Id, due);
        timer.WakeBy(due);
    }

    private void Send(PendingCall pending, RunEffect.Send send)
    {
        var request = pending.Call.RequestOf(pending.Id, send.Budget, pending.Run.MayBeApplied);
        if (pending.Call is KeyCall) request = RelativeExpiry.Postponed(request, timer.Now - pending.Began);
        if (request is ClientProtocol.RunCommand command)
        {
            while (!_calls.ContainsKey(new RequestId(CommandSession, _settled + 1))) _settled++;
            request = command with { Settled = _settled };
        }
        else if (request is ClientProtocol.Put put && pending.Run.MayBeApplied)
        {
            request = put with { SinceFirstAttempt = send.StartBy - pending.Run.FirstSentAt };
        }
        var members = follower.Members;
        var revocable = new RevocableRequest(request, send.StartBy);
        pending.Run.SetWithdraw(revocable.TryWithdraw);
        pending.Call.Server?.Value = members.Coordinator(send.Node)?.Address;
        members.Coordinator(send.Node)?.Send(revocable);
        // A watch's wait for a change does not mean that the node is slow.
        if (pending.Call is WatchCall)
        {
            pending.WatchRoute = members.Coordinator(send.Node);
            return;
        }
        nodes.OnRequest(send.Node);
    }

    private void Finish(PendingCall pending, ReplyVerdict? last)
    {
        var awaitsRing = DisagreesOnBucket(pending, last) && !pending.Run.MayBeApplied;
        if (awaitsRing)
        {
            var runsAgain = TryRunAgain(pending, pending.Call, RingSpreadPause);
            if (runsAgain) return;
        }

        var outcome = outcomes.Of(pending, last);
        if (outcome.Next is { } next)
        {
            var runsAgain = TryRunAgain(pending, next, outcome.Pause);
            if (runsAgain) return;
        }

        _calls.Remove(pending.Id);
        if (last?.Answer is ClientProtocol.BucketChanged changed) follower.ChangedIn.Raise(changed.Epoch);
        var cause = last is null ? follower.WhyUnreachable() : null;
        pending.Requester.Answer(cause is null ? outcome.Result : NoReply.Because(cause, outcome.Result));
        if (pending.Call is BucketCall) follower.Refresh();
    }

    /// <summary>Starts another run of the call. Returns false if no time is left for it.</summary>
    private bool TryRunAgain(PendingCall pending, ClientCall call, TimeSpan pause)
    {
        var now = timer.Now;
        if (now + pause >= pending.Deadline) return false;
        pending.AttemptsBefore = pending.Attempts;
        pending.Call = call;
        pending.Run = planner.NewRun(call, pending.Deadline, _sequence);
        if (pause == TimeSpan.Zero) pending.Run.Start(now, _effects);
        else pending.Run.StartLater(now, pause);
        return true;
    }
}
