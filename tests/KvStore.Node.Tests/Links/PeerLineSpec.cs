using Akka.Actor;
using KvStore.Core.Links;
using KvStore.Node.Links;

namespace KvStore.Node.Tests.Links;

public sealed class PeerLineSpec
{
    [Fact]
    public void The_end_of_one_line_leaves_the_other_lines_of_its_link_up()
    {
        var (dialled, called) = (new MuteLine(), new MuteLine());
        var ways = new PeerWays<IActorRef>(ActorRefs.Nobody);
        ways.OnDialled(dialled);
        ways.OnCalled(called);
        ways.OnLost(dialled);
        ways.OnGreeted(called);
        Assert.Same(called, Assert.Single(ways.Up));
    }

    private sealed class MuteLine() : PeerLine(ActorRefs.Nobody)
    {
        public override void End() => throw new NotSupportedException();

        public override void Cut() => throw new NotSupportedException();
    }
}
