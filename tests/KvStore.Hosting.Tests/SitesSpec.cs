using KvStore.Core.Identity;

namespace KvStore.Hosting.Tests;

[Trait("Run", "Release")]
public sealed class SitesSpec
{
    [Fact]
    public async Task A_cluster_forms_when_every_site_has_a_node_and_has_sites_from_its_first_ring()
    {
        await using var group = new HostGroup(1);
        Place(group[0], "west");
        await group[0].Start();
        await group.UntilLogged("Site 'east' of KvStoreOptions.Sites has no node yet");

        Place(group.Add(), "east");
        await group[1].Start();
        await group.UntilLinked();
        var ring = (await group[1].Node()).Ring;
        Assert.Equal((RingEpoch.First, "east west"), (ring.Epoch, string.Join(' ', ring.Sites)));
        await group[0].Client.Bucket<string>().SetAsync("fruit", "apple");

        static void Place(TestHost host, string site)
        {
            host.Options!.InitialNodes = 1;
            host.Options.Rack = site;
            host.Options.Sites = ["east", "west"];
        }
    }
}
