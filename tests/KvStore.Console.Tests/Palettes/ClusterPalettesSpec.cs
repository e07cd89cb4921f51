using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Petabridge.Cmd.Cluster;
using Petabridge.Cmd.Cluster.Sharding;
using Petabridge.Cmd.Host;
using Petabridge.Cmd.Remote;
using AkkaCluster = Akka.Cluster.Cluster;

namespace Petabridge.Cmd.Tests.Palettes;

/// <summary>Tests the responses of the cluster palettes' handlers, in a single-node cluster.</summary>
public sealed class ClusterPalettesSpec() : ActorSpec(ConfigurationFactory.ParseString(Settings), "palettes")
{
    private const string Settings = """
        akka {
          loglevel = WARNING, log-dead-letters = off
          actor.provider = cluster
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
          cluster { roles = [store, web], app-version = "1.2.3", sharding.state-store-mode = ddata }
          cluster.downing-provider-class = "Akka.Cluster.NoDowning, Akka.Cluster"
        }
        """;

    private AkkaCluster Members => AkkaCluster.Get(Sys);

    private string Self => Members.SelfAddress.ToString();

    [Fact]
    public async Task The_cluster_is_shown_with_one_line_per_member()
    {
        await Joined();
        var line = $"{Self} | [store,web] | up |  | 1.2.3";
        Assert.Equal([line, "Count: 1 nodes", ""], Ask(ClusterCommands.Instance, "show"));
        Assert.Equal(["Count: 0 nodes", ""], Ask(ClusterCommands.Instance, "show", "-r", "other"));
        Assert.Equal([line, "Count: 1 nodes", ""], Ask(ClusterCommands.Instance, "show", "-s", "UP"));
        Assert.Equal([line], Ask(ClusterCommands.Instance, "status"));
        Assert.Equal([Self], Ask(ClusterCommands.Instance, "leader"));
    }

    [Fact]
    public async Task Downing_is_refused_for_a_non_member_or_a_reachable_member()
    {
        await Joined();
        Assert.Equal(["Count: 0 nodes", ""], Ask(ClusterCommands.Instance, "down-unreachable"));
        Assert.Equal(["!akka.tcp://palettes@127.0.0.1:1 is not a member. Nothing was done. 'cluster show' shows the addresses."],
            Ask(ClusterCommands.Instance, "down", "-a", "akka.tcp://palettes@127.0.0.1:1"));
        Assert.Equal([$"!'here' is not an address such as {Self}. Nothing was done. 'cluster show' shows the addresses."],
            Ask(ClusterCommands.Instance, "leave", "-a", "here"));
        Assert.Equal(MemberStatus.Up, Members.SelfMember.Status);
    }

    [Fact]
    public async Task Regions_are_listed_and_their_shards_counted()
    {
        await Joined();
        var region = await ClusterSharding.Get(Sys).StartAsync(
            "user", Props.Create(() => new Entity()), ClusterShardingSettings.Create(Sys), new Extractor());
        Assert.Equal("served", await region.Ask<string>("one", HangGuard.Timeout));
        Assert.Equal(["user", "Count: 1 regions", ""], Ask(ClusterShardingCommands.Instance, "list-regions"));
        Assert.Equal([$"{Self} | [store,web] | up |  | 1.2.3 [coordinator](user) | shards: 1 | entities: 1", ""],
            Ask(ClusterShardingCommands.Instance, "region-stats", "-r", "user"));
        Assert.Equal(["!This node has no region 'users'. Nothing was done. 'cluster-sharding list-regions' shows all regions."],
            Ask(ClusterShardingCommands.Instance, "region-stats", "-r", "users"));
    }

    [Fact]
    public async Task Remote_connections_are_listed_and_tailed()
    {
        PetabridgeCmd.Get(Sys).RegisterCommandPalette(RemoteCommands.Instance);
        Assert.Equal(["Count: 0 lines"], Ask(RemoteCommands.Instance, "show"));

        var following = CreateTestProbe();
        var handler = Sys.ActorOf(RemoteCommands.Instance.HandlerProps);
        following.Send(handler, new Command("remote", "tail", []));
        // The handler has subscribed once it answers a later message.
        await handler.Ask<ActorIdentity>(new Identify("subscribed"), HangGuard.Timeout);
        var other = ActorSystem.Create("other", ConfigurationFactory.ParseString(Settings));
        try
        {
            var address = AkkaCluster.Get(other).SelfAddress;
            AwaitAssert(
                () =>
                {
                    Sys.ActorSelection(new RootActorPath(address) / "user").Tell(new Identify("there"), following.Ref);
                    Assert.Contains($"{address} | to | open", Ask(RemoteCommands.Instance, "show"));
                },
                HangGuard.Timeout);
            var heard = following.FishForMessage<CommandResponse>(
                response => response.Msg == $"{address} | to | open", HangGuard.Timeout);
            Assert.False(heard.Final);
        }
        finally
        {
            await other.Terminate();
        }
    }

    /// <summary>Returns the full response. An error begins with '!'.</summary>
    private List<string> Ask(CommandPaletteHandler palette, string command, string @switch = "", string value = "")
    {
        var asking = CreateTestProbe();
        var arguments = @switch.Length == 0 ? [] : new[] { Tuple.Create(@switch, value) };
        asking.Send(Sys.ActorOf(palette.HandlerProps), new Command(palette.Palette.ModuleName, command, arguments));
        var lines = new List<string>();
        while (true)
        {
            IEnumerable<CommandResponse> responses = asking.ExpectMsg<object>() switch
            {
                CommandResponse one => [one],
                IEnumerable<CommandResponse> many => many,
                var other => throw new InvalidOperationException($"{other} is no answer"),
            };
            foreach (var response in responses)
            {
                lines.Add(response is ErroredCommandResponse ? $"!{response.Msg}" : response.Msg);
                if (response.Final) return lines;
            }
        }
    }

    /// <summary>Waits for the view that the handlers read, which may lag behind other subscribers to cluster events.</summary>
    private async Task Joined()
    {
        Members.Join(Members.SelfAddress);
        await AwaitConditionAsync(
            () => Task.FromResult(
                Members.SelfMember.Status == MemberStatus.Up && Members.State.Leader is not null
                && Members.State.Members.Any(member => member.Status == MemberStatus.Up)),
            HangGuard.Timeout, TimeSpan.FromMilliseconds(10));
    }

    private sealed class Entity : ReceiveActor
    {
        public Entity() => ReceiveAny(_ => Sender.Tell("served"));
    }

    private sealed class Extractor() : HashCodeMessageExtractor(10)
    {
        public override string EntityId(object message) => "one";
    }
}
