using KvStore.Client.Requests;
using KvStore.Core.Calls;
using KvStore.Core.Placement;

namespace KvStore.Client.Connection;

/// <summary>
/// Decides whether a call starts, waits for the client's first ring, or is refused. Owned by the client's actor; not thread-safe.
/// </summary>
internal sealed class CallIntake(
    int maxInFlight, RingFollower follower, CallRunner runner, WakeTimer timer, Func<string> notConnected)
{
    /// <summary>The calls that arrived before the first ring.</summary>
    private readonly List<(ClientCall Call, IQuestion Requester, TimeSpan Deadline)> _early = [];

    public void OnCall(ClientCall call, IQuestion requester)
    {
        if (runner.Count + _early.Count >= maxInFlight) requester.Answer(BusyResultOf(call));
        else if (!follower.HasRing) Postpone(call, requester);
        else if (!ClusterVersion.IsServed(follower.Ring.Level)) requester.Answer(RefusalOf(call, follower.Ring));
        else runner.Start(call, requester);
    }

    /// <summary>Starts the calls that have waited for a ring, with the time that they have left.</summary>
    public void OnRing()
    {
        var now = timer.Now;
        FailEarly(now);
        var early = _early.ToArray();
        _early.Clear();
        foreach (var (call, requester, deadline) in early) OnCall(call with { Timeout = deadline - now }, requester);
    }

    public void OnWake(TimeSpan now)
    {
        FailEarly(now);
        if (_early.Count > 0) timer.WakeBy(_early.Min(early => early.Deadline));
    }

    public void FailWaiting(string reason)
    {
        foreach (var (call, requester, _) in _early) requester.Answer(NotConnectedYet.ResultOf(call, reason));
        _early.Clear();
    }

    public void Stop() => FailEarly(TimeSpan.MaxValue);

    private static object BusyResultOf(ClientCall call) => call switch
    {
        ReadCall => ReadResults.Busy(),
        WriteCall => WriteResults.Busy(),
        StrongCall => StrongResults.Busy(),
        CommandCall => CommandOutcome.Busy,
        ListCall => ListResult.Of(last: null),
        WatchCall => new WatchResult(),
        _ => BucketResults.Busy(),
    };

    /// <summary>The nodes of such a cluster could ignore a part of a request.</summary>
    private static object RefusalOf(ClientCall call, Ring ring)
    {
        var problem = $"The cluster is too old for this client: {ClusterVersion.WhyNotServed(ring)}. Nothing was sent. "
            + "Upgrade all nodes to release 0.5.0 or later, or use a client of the nodes' release.";
        return call switch
        {
            ReadCall => new ReadResult { Status = ReadStatus.Refused, Problem = problem },
            WatchCall => new WatchResult(Refusal: problem),
            _ => NotConnectedYet.ResultOf(call, problem),
        };
    }

    private void Postpone(ClientCall call, IQuestion requester)
    {
        var deadline = timer.Now + call.Timeout;
        _early.Add((call, requester, deadline));
        timer.WakeBy(deadline);
    }

    private void FailEarly(TimeSpan now)
    {
        foreach (var (call, requester, deadline) in _early)
        {
            if (deadline <= now) requester.Answer(NotConnectedYet.ResultOf(call, notConnected()));
        }
        _early.RemoveAll(early => early.Deadline <= now);
    }
}
