using System.Reflection;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.TestKit.Xunit2;
using KvStore.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Persistence.Tests;

/// <summary>The lease's contract. No lease times out here: the simulator's <c>LeaseTimesSpec</c> checks that.</summary>
[Collection(nameof(SharedCluster))]
public sealed class LeaseSpec(SharedCluster shared) : TestKit
{
    private const string Resolver = """
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        akka.cluster.downing-provider-class = ""
        akka.cluster.split-brain-resolver.active-strategy = lease-majority
        """;

    [Fact]
    public async Task One_owner_at_a_time_holds_a_lease_and_each_has_a_higher_token()
    {
        var system = NewSystem();
        var anna = LeaseOf(system, "turns", "anna");
        var ben = LeaseOf(system, "turns", "ben");
        Assert.True(await anna.Acquire(_ => TestActor.Tell("lost")) && await anna.Acquire() && anna.CheckLease());
        Assert.False(await ben.Acquire() || ben.CheckLease());
        var token = anna.FencingToken;
        Assert.True(await ben.Release() && anna.CheckLease());
        Assert.True(await anna.Release() && !anna.CheckLease() && await ben.Acquire());
        Assert.True(ben.FencingToken > token);
        Assert.False(HasMessages);
    }

    [Fact]
    public async Task The_resolvers_lease_accepts_only_a_store_outside_its_own_cluster()
    {
        Assert.True(await LeaseOf(NewSystem(other: Resolver), "app-akka-sbr", "anna").Acquire());

        var embedded = NewSystem("contact-points = []", Resolver);
        var refusal = Assert.Throws<TargetInvocationException>(() => LeaseOf(embedded, "app-akka-sbr", "anna")).InnerException;
        Assert.Contains("must not be stored in the cluster", refusal!.Message, StringComparison.Ordinal);
        Assert.False(LeaseOf(embedded, "a-singleton", "anna").CheckLease());

        var samePlace = $"\nakka.remote.dot-netty.tcp.public-port = {shared.Nodes.ContactPoints[0].Split(':')[1]}";
        await Assert.ThrowsAsync<ConfigurationException>(
            LeaseOf(NewSystem(other: Resolver + samePlace), "app-akka-sbr", "ben").Acquire);
    }

    [Fact]
    public async Task Only_the_resolvers_lease_expires_by_itself_after_three_timeouts()
    {
        var system = NewSystem("bucket = expiring", Resolver);
        var began = DateTimeOffset.UtcNow.AddSeconds(-1);

        var writtenAt = DateTimeOffset.FromUnixTimeMilliseconds(await ExpiryOf("app-akka-sbr")).AddHours(-3);

        Assert.InRange(writtenAt, began, DateTimeOffset.UtcNow);
        Assert.Equal(-1, await ExpiryOf("a-singleton"));

        async Task<long> ExpiryOf(string name)
        {
            Assert.True(await LeaseOf(system, name, "anna").Acquire());
            var key = new BucketKey(BucketName.Create("expiring"), Key.Of(name));
            return (await shared.Nodes.Client.ReadExpiry(key, CancellationToken.None)).Number;
        }
    }

    private static KvLease LeaseOf(ActorSystem system, string name, string owner) =>
        (KvLease)LeaseProvider.Get(system).GetLease(name, KvLease.ConfigPath, owner);

    private ActorSystem NewSystem(string lease = "", string other = "")
    {
        var system = ActorSystem.Create("app", ConfigurationFactory.ParseString($"{KvLease.ConfigPath} {{ {lease} }}\n{other}")
            .WithFallback($"{KvLease.ConfigPath}.contact-points = [\"{string.Join("\", \"", shared.Nodes.ContactPoints)}\"]")
            .WithFallback($"{KvLease.ConfigPath} {{ heartbeat-timeout = 1h, lease-operation-timeout = 1m }}")
            .WithFallback("akka.loglevel = OFF")
            .WithFallback(KvLease.DefaultConfig()));
        Sys.RegisterOnTermination(() => system.Terminate());
        return system;
    }
}
