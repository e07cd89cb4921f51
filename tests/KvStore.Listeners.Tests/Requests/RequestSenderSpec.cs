using System.Text;
using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Routing;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Listeners.Tests.Requests;

/// <summary>Tests how a listener retries a command whose leader was lost. The test plays the coordinator.</summary>
public sealed class RequestSenderSpec : ActorSpec
{
    private static readonly BucketKey Hits = new(BucketName.Default, Key.Of("hits"));
    private static readonly TimeSpan Long = HangGuard.Timeout;

    [Fact]
    public async Task A_command_that_did_not_run_is_retried_as_new()
    {
        var sent = Send();
        var first = Respond(RequestResult.NotDone, CommandFailure.Unreachable);
        var second = Respond(RequestResult.Done, CommandFailure.None);
        Assert.Equal((first.Request, false), (second.Request, second.IsRepeat));
        Assert.Equal(RequestResult.Done, Assert.IsType<ClientProtocol.CommandDone>(await sent).Result);
    }

    [Fact]
    public async Task A_command_that_may_have_run_is_retried_as_a_repeat_with_the_same_id()
    {
        var sent = Send();
        var first = Respond(RequestResult.Unknown, CommandFailure.Unreachable);
        var second = Respond(RequestResult.NotDone, CommandFailure.Unreachable);
        var third = Respond(RequestResult.Done, CommandFailure.None);
        Assert.Equal(
            (first.Request, true, first.Request, true), (second.Request, second.IsRepeat, third.Request, third.IsRepeat));
        Assert.Equal(RequestResult.Done, Assert.IsType<ClientProtocol.CommandDone>(await sent).Result);
    }

    [Theory]
    [InlineData(CommandFailure.TooFewPrimaries)]
    [InlineData(CommandFailure.TooLarge)]
    [InlineData(CommandFailure.OverBudget)]
    internal async Task A_command_that_may_have_run_is_not_reported_as_not_done(CommandFailure failure)
    {
        var sent = Send();
        Respond(RequestResult.Unknown, CommandFailure.Unreachable);
        Respond(RequestResult.NotDone, failure);
        Assert.False(Problems.OfCommand(await sent, onlyReads: false).TryGet(out _, out var problem));
        Assert.Equal("UNKNOWN", problem.Code);
    }

    [Fact]
    public async Task After_an_unknown_outcome_a_busy_reply_is_retried_and_a_rejection_is_reported_as_unknown()
    {
        var sent = Send();
        Respond(RequestResult.Unknown, CommandFailure.StaleRing);
        var retry = ExpectMsg<ClientProtocol.RunCommand>(Long);
        LastSender.Tell(new ClientProtocol.Busy(retry.Request));
        Assert.True(ExpectMsg<ClientProtocol.RunCommand>(Long).IsRepeat);
        LastSender.Tell(ClientProtocol.BadRequest.Temporary(retry.Request, "The node is not ready; nothing was done."));
        Assert.Equal(RequestResult.Unknown, Assert.IsType<ClientProtocol.CommandDone>(await sent).Result);
    }

    [Fact]
    public async Task A_timeout_returns_null() =>
        Assert.Null(
            await new PortSender(TestActor, TimeSpan.Zero).Run(Hits, Increment(), TimeSpan.FromMilliseconds(1), default));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_pause_of_the_node_an_overdue_command_waits_briefly_for_its_unread_reply(bool isAnswered)
    {
        var time = new FakeTimeProvider();
        var sender = new PortSender(TestActor, TimeSpan.Zero, ListenerRuntime.Machine with { Time = time });
        var sent = sender.Run(Hits, Increment(), TimeSpan.FromSeconds(5), default);
        var request = ExpectMsg<ClientProtocol.RunCommand>(Long);

        time.Advance(TimeSpan.FromSeconds(6));
        if (isAnswered) LastSender.Tell(new ClientProtocol.Busy(request.Request));
        else time.Advance(2 * RequestAttempts.Grace);

        Assert.Equal(isAnswered ? new ClientProtocol.Busy(request.Request) : null, await sent);
    }

    private static ReadOnlyMemory<byte> Increment() =>
        InvocationCodec.Encode(new Invocation("INCR", [Encoding.ASCII.GetBytes("hits")]));

    private Task<IWireMessage?> Send() => new PortSender(TestActor, Long).Run(Hits, Increment(), Long, default);

    private ClientProtocol.RunCommand Respond(RequestResult result, CommandFailure failure)
    {
        var request = ExpectMsg<ClientProtocol.RunCommand>(Long);
        LastSender.Tell(new ClientProtocol.CommandDone(request.Request, result, failure, default));
        return request;
    }
}
