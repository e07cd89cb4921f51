using KvStore.Client.Connection;

namespace KvStore.Client.Tests;

/// <summary>Tests the choice of route to a node.</summary>
public sealed class RouteStateSpec
{
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(2);
    private readonly RouteState _route = new(Silence);
    private TimeSpan _now = TimeSpan.FromHours(1);

    [Fact]
    public void The_first_message_connects_and_the_next_ones_wait_for_that()
    {
        Assert.Equal([RouteStep.OpenConnection, RouteStep.Wait], [Send(), Send()]);
        _route.OnConnection();
        Assert.Equal(RouteStep.ByConnection, Send());
    }

    [Fact]
    public void A_client_that_takes_no_connections_is_spoken_with_by_remoting_and_asked_again_later()
    {
        Send();
        _route.OnDirectUnsupported(_now);
        Assert.Equal(RouteStep.ByRemoting, Send());
        _now += RouteState.Remembered;
        Assert.Equal(RouteStep.OpenConnection, Send());
    }

    [Fact]
    public void After_a_connection_attempt_in_vain_messages_are_lost_for_a_moment()
    {
        Send();
        _route.OnUnreachable(_now);
        Assert.Equal(RouteStep.Drop, Send());
        _now += RouteState.Pause;
        Assert.Equal(RouteStep.OpenConnection, Send());
    }

    [Fact]
    public void A_connection_that_has_carried_answers_is_connected_to_again_at_once_and_one_that_was_disconnected_is_not()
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
    public void A_silent_connection_is_asked_whether_it_lives_and_given_up_when_that_has_no_answer_either()
    {
        Connect();
        Assert.Equal(RouteStep.ByConnection, Send());
        _now += Silence;
        Assert.Equal([RouteStep.ByDoubtedConnection, RouteStep.ByConnection], [Send(), Send()]);
        _now += Silence;
        Assert.Equal(RouteStep.OpenConnection, Send());
    }

    [Fact]
    public void A_connection_that_answers_or_was_asked_nothing_is_in_no_doubt()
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
