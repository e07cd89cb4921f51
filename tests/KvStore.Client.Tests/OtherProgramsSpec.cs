using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Configuration;
using Akka.Remote;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Client.Tests;

/// <summary>
/// Tests a third-party program on Akka.NET's own transport: it can connect, and its requests name the cluster that they are for.
/// </summary>
public sealed class OtherProgramsSpec(SmallCluster cluster) : IClassFixture<SmallCluster>, IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly RequestId Request = new(7, 7);
    private static readonly ClientProtocol.Get Get = new(
        Request, new BucketKey(BucketName.Default, Key.Of("nothing")), Timeout);

    private readonly ActorSystem _program = ActorSystem.Create("program", ConfigurationFactory.ParseString("""
        akka.remote.dot-netty.tcp.transport-class = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote"
        """).WithFallback(KvClient.Configuration));

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _program.Terminate();

    [Fact]
    public async Task The_client_works_in_the_actor_system_of_an_application()
    {
        await using var client = await KvClient.ConnectAsync(_program, [cluster.ContactPoint(1)], SmallCluster.WithLongTimeouts);
        Assert.True((await client.OverwriteAsync("plum", "blue")).IsDone);
        Assert.Equal("blue", (await client.GetAsync("plum")).Text);
    }

    [Fact]
    public async Task The_client_works_with_serialization_checks_on_messages_and_props()
    {
        using var strict = ActorSystem.Create("strict",
            ConfigurationFactory.ParseString("akka.actor { serialize-messages = on, serialize-creators = on }")
                .WithFallback(KvClient.Configuration));
        await using var client = await KvClient.ConnectAsync(strict, [cluster.ContactPoint(0)], SmallCluster.WithLongTimeouts);
        Assert.True((await client.OverwriteAsync("fig", "green")).IsDone);
        Assert.Equal("green", (await client.GetAsync("fig")).Text);
        Assert.Equal(BucketName.Default, Assert.Single(await client.GetBucketsAsync()).Name);
    }

    [Fact]
    public async Task A_cluster_client_request_is_served_only_by_the_cluster_that_it_names()
    {
        var receptionist = ActorPath.Parse($"akka.tcp://kv@{cluster.ContactPoint(0)}/system/receptionist");
        var client = _program.ActorOf(
            ClusterClient.Props(ClusterClientSettings.Create(_program).WithInitialContacts([receptionist])));
        var ring = await RingBy(client);
        Task<T> Ask<T>(IWireMessage message) => client.Ask<T>(ToCoordinator(message), Timeout);

        Assert.Equal(GetResult.Done, (await Ask<ClientProtocol.GetDone>(For(ring.Cluster))).Result);
        Assert.Equal(
            new ClientProtocol.OtherCluster(Request, ring.Cluster),
            await Ask<ClientProtocol.OtherCluster>(For(new ClusterId(9, 9))));
        Assert.Contains("names no cluster", (await Ask<ClientProtocol.BadRequest>(Get)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_that_bypasses_the_receptionist_must_name_the_right_cluster_too()
    {
        var coordinator = _program.ActorSelection($"akka.tcp://kv@{cluster.ContactPoint(2)}/user/kv/coordinator");
        Assert.Equal(Request, (await coordinator.Ask<ClientProtocol.OtherCluster>(For(new ClusterId(9, 9)), Timeout)).Request);
        Assert.Equal(Request, (await coordinator.Ask<ClientProtocol.BadRequest>(Get, Timeout)).Request);
    }

    /// <summary>Akka.Remote resolves the sender of each message in this way.</summary>
    [Fact]
    public void A_sender_in_another_system_never_counts_as_local()
    {
        var provider = (IRemoteActorRefProvider)((ExtendedActorSystem)_program).Provider;
        IActorRefScope Resolve(string path) => provider.ResolveActorRefWithLocalAddress(path, provider.DefaultAddress);

        Assert.False(Resolve($"akka.tcp://kv@{cluster.ContactPoint(0)}/user/client").IsLocal);
        Assert.Throws<ArgumentException>(() => Resolve("akka://other/user/client"));
    }

    /// <summary>
    /// Retries until there is a reply, because nodes that have just started do not know each other's coordinators yet.
    /// </summary>
    private static async Task<Ring> RingBy(IActorRef client)
    {
        for (var left = 60; ; left--)
        {
            try
            {
                return (await client.Ask<ClientProtocol.RingReply>(
                    ToCoordinator(new ClientProtocol.GetRing(RingEpoch.None)), TimeSpan.FromSeconds(1))).Ring;
            }
            catch (AskTimeoutException) when (left > 0)
            {
            }
        }
    }

    private static ClusterClient.Send ToCoordinator(IWireMessage message) => new("/user/kv/coordinator", message);

    private static ClientProtocol.Addressed For(ClusterId named) => new(named, WireCodec.EncodeNumbered(Get));
}
