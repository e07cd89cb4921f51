using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Node.Links;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Tests;

/// <summary>Tests a node's log output while another node is down.</summary>
public sealed class AkkaLogFilterSpec() : ActorSpec(ConfigurationFactory.ParseString("""
    akka {
      loglevel = INFO
      stdout-loglevel = OFF
      actor.provider = remote
      remote { retry-gate-closed-for = 50ms, dot-netty.tcp.port = 0 }
    }
    """).WithFallback(ConfigurationFiles.Reference), "kv")
{
    private static readonly TimeSpan Soon = HangGuard.Timeout;

    [Fact]
    public void A_node_that_is_down_is_logged_once_however_many_connection_attempts_fail()
    {
        var filter = Kv.LogFilter().CreateEvaluator();
        Sys.EventStream.Subscribe(TestActor, typeof(LogEvent));
        var nobody = new RemotingNetwork(Sys).At(Address.Parse("akka.tcp://kv@127.0.0.1:1"), "/user/kv");
        var attempts = 0;
        var kept = new List<string>();

        AwaitCondition(() =>
        {
            nobody.Tell(new NodeProtocol.IdentityRequest(new ClusterId(1, 1), new NodeId(1, 1)));
            while (ReceiveOne(TimeSpan.Zero) is LogEvent reply)
            {
                if (reply.ToString().Contains("Tried to associate", StringComparison.Ordinal)) attempts++;
                // Each logger calls the filter separately.
                if (filter.ShouldTryKeepMessage(reply, out var line) && filter.ShouldTryKeepMessage(reply, out _)) kept.Add(line);
            }
            return attempts >= 3;
        }, Soon, TimeSpan.FromMilliseconds(50));

        Assert.Contains("127.0.0.1:1]", Assert.Single(kept), StringComparison.Ordinal);
    }
}
