using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Node.Links;
using KvStore.Wire;

namespace KvStore.Node.Tests.Links;

/// <summary>Tests a node whose link is open while its coordinator has not started yet or is stopping.</summary>
public sealed class PeerOutOfServiceSpec
{
    [Fact]
    public async Task A_command_for_a_node_that_starts_is_answered_as_not_done_so_that_its_port_sends_it_again()
    {
        await using var asking = new LinkedNode(1) { IsPatient = true };
        await using var starting = new LinkedNode(2) { IsPatient = true };
        asking.LinkTo(starting);
        starting.LinkTo(asking);
        await asking.Reaches(starting);
        await AssertNotDone(asking);
    }

    [Fact]
    public async Task A_node_that_announced_its_stop_is_sent_no_further_command()
    {
        await using var asking = new LinkedNode(1) { IsPatient = true };
        await using var stopping = new LinkedNode(2) { IsPatient = true };
        stopping.Coordinator = stopping.System.ActorOf(Props.Create(() => new AnsweringOnce()));
        asking.LinkTo(stopping);
        stopping.LinkTo(asking);
        await asking.Reaches(stopping);
        await AssertNotDone(asking);
        await AssertNotDone(asking);
    }

    private static async Task AssertNotDone(LinkedNode asking)
    {
        var command = new ClientProtocol.RunCommand(
            new RequestId(1, 1), new BucketKey(BucketName.Default, Key.Of("k")), new byte[1], LinkedNode.Timeout);
        var done = Assert.IsType<ClientProtocol.CommandDone>(await asking.Asks(command));
        Assert.Equal((RequestResult.NotDone, CommandFailure.Unreachable), (done.Result, done.Failure));
    }

    private sealed class AnsweringOnce : ReceiveActor
    {
        public AnsweringOnce() => Receive<PeerRequest>(request =>
        {
            var command = (ClientProtocol.RunCommand)request.Message;
            Sender.Tell(new ClientProtocol.CommandDone(command.Request, RequestResult.NotDone, CommandFailure.Stopping, default));
            Context.Stop(Self);
        });
    }
}
