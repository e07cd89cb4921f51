using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace KvStore.Compatibility;

/// <summary>The Aspire resource as an application's model has it. This project references Aspire for the manual.</summary>
public sealed class AspireResourceSpec
{
    [Fact]
    public async Task The_connection_string_is_the_address_of_the_port_for_clients()
    {
        var node = NewApplication().AddKvStore("kv").Resource;
        var endpoint = node.Annotations.OfType<EndpointAnnotation>().Single(one => one.TargetPort == 4053);

        endpoint.AllocatedEndpoint = new AllocatedEndpoint(endpoint, "localhost", 41000);

        Assert.Equal("localhost:41000", await node.ConnectionStringExpression.GetValueAsync(CancellationToken.None));
        Assert.Single(node.Annotations.OfType<HealthCheckAnnotation>());
    }

    [Fact]
    public void An_invalid_bucket_is_refused_before_anything_starts() =>
        Assert.ThrowsAny<ArgumentException>(() => NewApplication().AddKvStore("kv").WithBucket("no spaces"));

    [Fact]
    public void A_node_without_protection_is_not_published()
    {
        var application = NewApplication("--operation", "publish");

        var refusal = Assert.Throws<InvalidOperationException>(() => application.AddKvStore("kv"));

        Assert.Contains("AddConnectionString", refusal.Message, StringComparison.Ordinal);
    }

    private static IDistributedApplicationBuilder NewApplication(params string[] arguments) =>
        DistributedApplication.CreateBuilder(new DistributedApplicationOptions { Args = arguments, DisableDashboard = true });
}
