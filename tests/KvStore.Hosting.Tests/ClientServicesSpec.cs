using KvStore.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace KvStore.Hosting.Tests;

/// <summary>Keyed clients, connection strings and repeated registrations. The setting Site tells the clients apart.</summary>
[Collection(nameof(SharedStore))]
public sealed class ClientServicesSpec(SharedStore store)
{
    private readonly CapturedLog _log = new();

    private string Node => store.ContactPoints[0];

    [Fact]
    public async Task Each_key_has_its_own_client_connection_string_and_health_check()
    {
        var builder = new { Services = Services(("kv", $"{Node};Site=a;RequestTimeout=60s"), ("orders", $"{Node};Site=b")) };
        builder.Services.AddKeyedKvStoreClient("given", $"{Node};Site=c;RequestTimeout=60s");
        builder.Services.AddKvStoreClient().BindConnectionString("kv");     // reads ConnectionStrings:kv
        builder.Services.AddKeyedKvStoreClient("orders");                   // reads ConnectionStrings:orders
        builder.Services.Configure<KvStoreClientOptions>("orders", options => options.Client = HangGuard.ClientOptions);
        await using var services = builder.Services.BuildServiceProvider();

        Assert.Equal("a", SiteOf(services.GetRequiredService<IKvClient>()));
        Assert.Equal("b", SiteOf(services.GetRequiredKeyedService<IKvClient>("orders")));
        Assert.Equal("c", SiteOf(services.GetRequiredKeyedService<KvClient>("given")));
        var health = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(["kvstore-client", "kvstore-client-given", "kvstore-client-orders"], health.Entries.Keys.Order());
        Assert.Equal(HealthStatus.Healthy, health.Status);
        Assert.False(_log.Has("added twice"));

        static string? SiteOf(IKvClient client) => ((KvClient)client).Options.Site;
    }

    [Fact]
    public async Task A_second_registration_with_other_addresses_warns_without_the_password()
    {
        var collection = Services();
        collection.AddKvStoreClient("192.0.2.1:4053;Password=secret");
        collection.AddKvStoreClient(Node);
        collection.AddKvStoreClient();
        await using var services = collection.BuildServiceProvider();

        Assert.Null(services.GetRequiredService<KvClient>().Options.Password);
        Assert.True(_log.Has($"first with 192.0.2.1:4053, and then with {Node},"), _log.ToString());
        Assert.False(_log.Has($"first with {Node}"));
        Assert.False(_log.Has("secret"));
    }

    [Fact]
    public void A_missing_or_ambiguous_address_is_an_error_that_names_the_setting()
    {
        var collection = Services();
        collection.AddKvStoreClient().BindConnectionString("kv");
        collection.AddKeyedKvStoreClient("orders");
        collection.AddKeyedKvStoreClient("both", Node).Configure(options => options.ConnectionString = Node);
        using var services = collection.BuildServiceProvider();

        AssertFails("ConnectionStrings:kv", services.GetRequiredService<IKvClient>);
        AssertFails("ConnectionStrings:orders", () => services.GetRequiredKeyedService<IKvClient>("orders"));
        AssertFails("both ContactPoints and a ConnectionString", () => services.GetRequiredKeyedService<IKvClient>("both"));
        Assert.Throws<ArgumentNullException>("contactPoints", () => collection.AddKvStoreClient((string)null!));

        static void AssertFails(string explanation, Func<object> resolve) =>
            Assert.Contains(explanation, Assert.Throws<InvalidOperationException>(resolve).Message, StringComparison.Ordinal);
    }

    private IServiceCollection Services(params (string Name, string Text)[] connectionStrings)
    {
        var settings = connectionStrings.ToDictionary(entry => $"ConnectionStrings:{entry.Name}", string? (entry) => entry.Text);
        return new ServiceCollection()
            .AddLogging(logging => logging.AddProvider(_log.For(port: 0)))
            .AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection(settings).Build());
    }
}
