using KvStore.Client;
using KvStore.Persistence.Projections;

namespace KvStore.Hosting.Tests;

/// <summary>Tests the start that precedes a restore or an import.</summary>
[Trait("Run", "Release")]
public sealed class StoreOnlySpec
{
    [Fact]
    public async Task The_node_serves_but_the_application_creates_no_journal()
    {
        await using var group = new HostGroup(1);
        group[0].Options!.StoreOnly = true;
        group.Application = (akka, _) =>
            akka.WithKvStorePersistence().WithKvStoreProjection("idle", (_, _) => Task.CompletedTask);
        await group.Start();

        await Assert.ThrowsAsync<KvException>(() => KvProjection.Get(group[0].System, "idle").GetStatusAsync());
        Assert.Contains("StoreOnly", (await group[0].Health("kvstore-journal")).Description, StringComparison.Ordinal);
        Assert.DoesNotContain(
            (await group[0].Node()).Ring.Buckets.Definitions, bucket => bucket.Name.Value is "journal" or "projection-idle");
    }
}
