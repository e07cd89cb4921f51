using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using KvStore.Core.Buckets;

namespace KvStore.Client.Tests;

/// <summary>A program that has only Akka.NET's ClusterClient, and none of KvStore's types or settings.</summary>
[Collection(nameof(SharedNodes))]
public sealed class TextRequestsSpec : SharedNodesSpec, IDisposable
{
    private readonly ActorSystem _program = ActorSystem.Create("program", ConfigurationFactory.ParseString("""
        akka { loglevel = ERROR, actor.provider = remote, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }
        """).WithFallback(ClusterClientReceptionist.DefaultConfig()).WithFallback(DistributedPubSub.DefaultConfig()));

    private readonly IActorRef _clusterClient;

    public TextRequestsSpec(SmallCluster cluster) : base(cluster) =>
        _clusterClient = _program.ActorOf(ClusterClient.Props(ClusterClientSettings.Create(_program)
            .WithInitialContacts([ActorPath.Parse($"akka.tcp://kv@{Cluster.ContactPoint(0)}/system/receptionist")])));

    public void Dispose() => _program.Dispose();

    [Fact]
    public async Task Strings_put_get_and_delete_and_a_get_returns_all_siblings()
    {
        Assert.Empty(await Ask<string[]>("get greeting"));
        Assert.Equal("OK", await Ask<string>("put greeting grüß  dich"));
        Assert.Equal(["grüß  dich"], await Ask<string[]>("get greeting"));
        (await Client.PutAsync("greeting", "hello")).EnsureDone();
        Assert.Equal(["grüß  dich", "hello"], (await Ask<string[]>("get greeting")).Order());
        Assert.Equal("OK", await Ask<string>("delete greeting"));
        Assert.Empty(await Ask<string[]>("get greeting"));
    }

    [Fact]
    public async Task An_array_can_name_a_bucket_and_a_key_with_spaces()
    {
        var strong = await BucketOf<string>(BucketPolicy.Strong);
        Assert.Equal("OK", await Ask<string>(Words("put", "a key", "a value", strong.Name)));
        Assert.Equal("a value", await strong.GetAsync("a key"));
        Assert.Equal(["a value"], await Ask<string[]>(Words("get", "a key", strong.Name)));
        Assert.Empty(await Ask<string[]>(Words("get", "a key")));
        Assert.Equal("OK", await Ask<string>(Words("delete", "a key", strong.Name)));
        Assert.Empty(await Ask<string[]>(Words("get", "a key", strong.Name)));
    }

    [Fact]
    public async Task A_malformed_or_failed_request_gets_a_failure_that_says_why()
    {
        const string Usage = "The request must be";
        (object Request, string Reason)[] requests =
        [
            ("", Usage), ("get", Usage), ("put key", Usage), ("increment key", Usage), (Words(), Usage),
            (Words("put", "key", null), Usage), (Words("get", "key", "default", "more"), Usage),
            ("get ", "A key has"), ($"put {new string('k', 3000)} v", "A key has"),
            (Words("get", "key", "No Bucket"), "A bucket name"), (Words("get", "key", "absent"), "absent"),
            (Words("put", "key", "v", "absent"), "absent"),
        ];
        foreach (var (request, reason) in requests)
        {
            var problem = await Assert.ThrowsAsync<InvalidOperationException>(() => Ask<object>(request));
            Assert.Contains(reason, problem.Message, StringComparison.Ordinal);
        }
        Assert.Empty(await Ask<string[]>("get key"));
    }

    private static string?[] Words(params string?[] words) => words;

    private Task<T> Ask<T>(object request) =>
        _clusterClient.Ask<T>(new ClusterClient.Send("/user/kv/coordinator", request), Timeout);
}
