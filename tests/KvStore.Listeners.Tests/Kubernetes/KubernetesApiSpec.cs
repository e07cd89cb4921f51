using System.Buffers.Text;
using System.Text;
using Akka.Configuration;
using KvStore.Core.Termination;
using KvStore.Node.Settings;
using KvStore.Server.Kubernetes;

namespace KvStore.Listeners.Tests.Kubernetes;

public sealed class KubernetesApiSpec
{
    private const string StatefulSet = "/apis/apps/v1/namespaces/shop/statefulsets/kv";
    private const string Namespace = "/api/v1/namespaces/shop";
    private const string Rack = "kv-store.node.rack";

    private static readonly Config NoRack = ConfigurationFactory.ParseString($"{Rack} = \"\"");

    [Fact]
    public async Task The_state_has_the_terminating_pods_of_this_StatefulSet_and_the_time_of_the_server()
    {
        await using var server = new FakeApiServer();
        server.Objects[StatefulSet] = """
            { "metadata": { "name": "kv" }, "spec": { "replicas": 3, "selector": { "matchLabels": { "app": "kv" } } } }
            """;
        server.Objects[Namespace] = """{ "metadata": { "name": "shop" } }""";
        server.Objects["/api/v1/namespaces/shop/pods?labelSelector=app=kv"] = """
            { "items": [
              { "metadata": { "name": "kv-0" } },
              { "metadata": { "name": "kv-4", "deletionTimestamp": "2030-01-02T12:00:00Z",
                "deletionGracePeriodSeconds": 86400 } },
              { "metadata": { "name": "debug", "deletionTimestamp": "2030-01-01T12:00:30Z",
                "deletionGracePeriodSeconds": 30 } } ] }
            """;

        var state = await (await server.Start()).ReadStatefulSet();

        var deletedAt = FakeApiServer.Now.AddSeconds(-10);
        Assert.Equal((0, 3, FakeApiServer.Now), (state.FirstOrdinal, state.Replicas, state.Now));
        Assert.Equal(new TerminatingPod(4, deletedAt, deletedAt.AddDays(1)), Assert.Single(state.Terminating));
    }

    [Fact]
    public async Task A_StatefulSet_that_is_being_deleted_has_no_replicas()
    {
        await using var server = new FakeApiServer();
        server.Objects[StatefulSet] = """
            { "metadata": { "name": "kv", "deletionTimestamp": "2030-01-01T12:00:00Z" }, "spec": { "replicas": 3 } }
            """;

        Assert.Same(StatefulSetState.Deleted, await (await server.Start()).ReadStatefulSet());
    }

    [Fact]
    public async Task A_StatefulSet_in_a_namespace_that_is_being_deleted_has_no_replicas()
    {
        await using var server = new FakeApiServer();
        server.Objects[StatefulSet] = """{ "metadata": { "name": "kv" }, "spec": { "replicas": 3 } }""";
        server.Objects[Namespace] = """{ "metadata": { "name": "shop", "deletionTimestamp": "2030-01-01T12:00:00Z" } }""";

        Assert.Same(StatefulSetState.Deleted, await (await server.Start()).ReadStatefulSet());
    }

    [Fact]
    public async Task Only_a_missing_object_or_a_refused_unexpired_token_suggests_an_uninstallation()
    {
        await using var server = new FakeApiServer();
        var api = await server.Start();
        Assert.Equal(ApiFailure.NotFound, (await Failure()).Failure);

        server.Objects[StatefulSet] = "<html>";
        Assert.Equal(ApiFailure.Unavailable, (await Failure()).Failure);

        var now = FakeApiServer.Now.ToUnixTimeSeconds();
        Assert.Equal(ApiFailure.Unavailable, await FailureWith("powerless"));
        Assert.Equal(ApiFailure.Unavailable, await FailureWith("opaque"));
        Assert.Equal(ApiFailure.Unavailable, await FailureWith(TokenWith("no JSON")));
        Assert.Equal(ApiFailure.Unavailable, await FailureWith(TokenWith($$"""{ "exp": {{now - 1}} }""")));
        Assert.Equal(ApiFailure.TokenRefused, await FailureWith(TokenWith($$"""{ "exp": {{now + 600}} }""")));
        Assert.Equal(ApiFailure.TokenRefused, await FailureWith(TokenWith("{}")));

        using var other = FakeApiServer.NewCertificate();
        await File.WriteAllTextAsync(Path.Combine(server.Folder, "ca.crt"), other.ExportCertificatePem());
        Assert.Contains("certificate", (await Failure()).Message, StringComparison.Ordinal);

        await server.Stop();
        Assert.Equal(ApiFailure.Unavailable, (await Failure()).Failure);

        Task<KubernetesException> Failure() => Assert.ThrowsAsync<KubernetesException>(api.ReadStatefulSet);

        async Task<ApiFailure> FailureWith(string token)
        {
            await File.WriteAllTextAsync(Path.Combine(server.Folder, "token"), token);
            return (await Failure()).Failure;
        }

        static string TokenWith(string claims) => $"header.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims))}.signature";
    }

    [Fact]
    public async Task The_zone_is_required_once_and_then_survives_an_outage_of_the_API()
    {
        await using var server = new FakeApiServer();
        server.Objects["/api/v1/namespaces/shop/pods/kv-1"] =
            """{ "metadata": { "name": "kv-1" }, "spec": { "nodeName": "m" } }""";
        server.Objects["/api/v1/nodes/m"] = """{ "metadata": { "name": "m" } }""";
        var api = await server.Start();

        var refusal = await Assert.ThrowsAsync<SettingsException>(() => PodZone.AsRack(api, NoRack, server.Folder));
        Assert.Contains("node m has no label zone", refusal.Message, StringComparison.Ordinal);
        Assert.True((await PodZone.AsRack(api, ConfigurationFactory.ParseString($"{Rack} = mine"), server.Folder)).IsEmpty);

        server.Objects["/api/v1/nodes/m"] = """{ "metadata": { "name": "m", "labels": { "zone": "eu-1a" } } }""";
        Assert.Equal("eu-1a", (await PodZone.AsRack(api, NoRack, server.Folder)).GetString(Rack));
        await server.Stop();
        Assert.Equal("eu-1a", (await PodZone.AsRack(api, NoRack, server.Folder)).GetString(Rack));
    }

    [Theory]
    [InlineData("stateful-set = other", "'other' is not the StatefulSet of the pod 'kv-1'")]
    [InlineData("zone-label = zone", "needs kv-store.kubernetes.stateful-set")]
    public void Settings_that_do_not_fit_the_pod_are_refused(string setting, string reason)
    {
        var reader = NodeConfiguration.Load(file: null, [], [$"kv-store.kubernetes.{setting}"]).NewReader();

        Assert.Null(KubernetesSettings.Read(reader, "kv-1"));
        Assert.Contains(reason, Assert.Throws<SettingsException>(reader.ThrowIfAny).Message, StringComparison.Ordinal);
    }
}
