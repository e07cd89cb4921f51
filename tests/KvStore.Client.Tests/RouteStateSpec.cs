using KvStore.Client.Connection;

namespace KvStore.Client.Tests;

/// <summary>Tests the choice of route to a node.</summary>
public sealed class RouteStateSpec
{
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(2);
    private readonly RouteState _route = new(Silence);
    private TimeSpan _now = TimeSpan.FromHours(1);

    [Fact]
    public void The_first_message_connects_and_the_next_ones_wait_for_the_connection()
    {
        Assert.Equal([RouteStep.OpenConnection, RouteStep.Wait], [Send(), Send()]);
        _route.OnConnection();
        Assert.Equal(RouteStep.ByConnection, Send());
    }

    [Fact]
    public void Only_a_connection_that_has_carried_a_request_without_a_deadline_must_be_aborted()
    {
        _route.OnConnection();
        _route.OnSentWithoutDeadline();
        _route.OnHeard();
        Assert.True(_route.MustAbort);
        _route.OnConnection();
        Assert.False(_route.MustAbort);
    }

    [Fact]
    public void The_pause_after_a_refused_login_doubles_up_to_a_limit_and_starts_again_after_a_reply()
    {
        foreach (var seconds in (int[])[1, 2, 4, 8, 8, 1])
        {
            Assert.Equal(RouteStep.OpenConnection, Send());
            if (seconds == 1) _route.OnHeard();
            _route.OnRefused(_now);
            _now += TimeSpan.FromSeconds(seconds) - TimeSpan.FromTicks(1);
            Assert.Equal(RouteStep.Drop, Send());
            _now += TimeSpan.FromTicks(1);
        }
    }

    [Fact]
    public void A_client_that_accepts_no_direct_connections_is_reached_by_remoting_and_tried_again_later()
    {
        Send();
        _route.OnDirectUnsupported(_now);
        Assert.Equal(RouteStep.ByRemoting, Send());
        _now += RouteState.Remembered;
        Assert.Equal(RouteStep.OpenConnection, Send());
    }

    [Fact]
    public void After_a_failed_connection_attempt_messages_are_dropped_briefly()
    {
        Send();
        _route.OnUnreachable(_now);
        Assert.Equal(RouteStep.Drop, Send());
        _now += RouteState.Pause;
        Assert.Equal(RouteStep.OpenConnection, Send());
    }

    [Fact]
    public void A_lost_connection_is_reopened_at_once_only_if_it_has_carried_replies()
    {
        Connect();
        _route.OnLost(_now);
        Assert.Equal(RouteStep.Drop, Send());
        _now += RouteState.Pause;
        Connect();
        _route.OnHeard();
        _route.OnLost(_now);
        Assert.Equal(RouteStep.OpenConnection, Send());
    }

    [Fact]
    public void A_silent_connection_is_probed_and_closed_if_the_probe_gets_no_reply()
    {
        Connect();
        Assert.Equal(RouteStep.ByConnection, Send());
        _now += Silence;
        Assert.Equal([RouteStep.ByDoubtedConnection, RouteStep.ByConnection], [Send(), Send()]);
        _now += Silence;
        Assert.Equal(RouteStep.OpenConnection, Send());
    }

    [Fact]
    public void A_responsive_or_idle_connection_is_not_suspected()
    {
        Connect();
        _route.OnSend(_now, isAnswered: false);
        _now += Silence;
        Assert.Equal(RouteStep.ByConnection, Send());
        _now += Silence;
        _route.OnHeard();
        Assert.Equal(RouteStep.ByConnection, Send());
    }

    private RouteStep Send() => _route.OnSend(_now, isAnswered: true);

    private void Connect()
    {
        Assert.Equal(RouteStep.OpenConnection, Send());
        _route.OnConnection();
    }
}
