using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Node.Tests.Links;

/// <summary>A node whose link is open, and whose coordinator has not started yet.</summary>
public sealed class StartingPeerSpec
{
    [Fact]
    public async Task A_command_is_answered_as_not_done_so_that_its_port_sends_it_again()
    {
        await using var asking = new LinkedNode(1);
        await using var starting = new LinkedNode(2);
        asking.LinkTo(starting);
        starting.LinkTo(asking);
        await asking.Reaches(starting);

        var command = new ClientProtocol.RunCommand(new RequestId(1, 1), new BucketKey(BucketName.Default, Key.Of("k")), new byte[1], LinkedNode.Patience);
        var done = Assert.IsType<ClientProtocol.CommandDone>(await asking.Asks(command));
        Assert.Equal((CommandResult.NotDone, CommandFailure.Unreachable), (done.Result, done.Failure));
    }
}
