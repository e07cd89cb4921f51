using Akka.Actor;
using KvStore.Client;
using KvStore.Core.Coordination;

namespace KvStore.EndToEnd;

/// <summary>Runs the .NET client in one of three sites, against real processes.</summary>
[Trait("Part", "faults")]
public sealed class ClientSitesSpec
{
    private static readonly GetOptions FromOne = new() { Quorum = Quorum.Create(3, 1, 2) };
    private static readonly string[] Keys = [.. Enumerable.Range(0, 30).Select(number => $"key-{number}")];

    [Fact]
    public async Task A_client_reads_in_its_site_without_the_others_and_uses_the_others_when_its_site_is_lost()
    {
        await using var sites = await SiteCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(ClientSitesSpec)));
        using var network = sites.NetworkOf("c");
        await using var client = KvClient.Create(
            [$"127.0.0.1:{sites.Group.RemotingPort(3)}"], new KvClientOptions { Site = "c" },
            _ => ActorSystem.Create("application", BootstrapSetup.Create().WithConfig(KvClient.Configuration).And(network)));
        await Write(client, "before", w: 3);

        // The reads succeed only if neither the client nor the node needs another site.
        await sites.CutOff("c");
        await Read(client, "before", FromOne);
        foreach (var key in Keys)
            Assert.Equal("before", await sites.Group[3].Api.TryGetText($"v1/buckets/default/keys/{key}?r=1"));
        Assert.False((await client.PutAsync("alone", "refused")).IsDone);
        await Read(client, "before", FromOne);

        await sites.Reconnect();
        await sites.Kill("c");
        await Write(client, "after", w: 2);
        await Read(client, "after", GetOptions.Default);
    }

    private static async Task Write(KvClient client, string value, int w)
    {
        var options = new PutOptions { Quorum = Quorum.Create(3, 2, w) };
        foreach (var key in Keys)
        {
            await Waiting.Until(
                async () => await client.GetAsync(key) is { IsKnown: true } read
                    && (await client.PutAsync(key, value, read.Context, options)).IsDone,
                $"{key} is written");
        }
    }

    private static async Task Read(KvClient client, string value, GetOptions options)
    {
        foreach (var key in Keys) Assert.Equal(value, (await client.GetAsync(key, options)).Text);
    }
}
