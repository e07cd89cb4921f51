using System.Runtime.CompilerServices;

namespace KvStore.Hosting.Tests;

/// <summary>A program that was compiled against release 0.3.0 looks for these names in the assembly KvStore.Hosting.</summary>
public sealed class EarlierBinariesSpec
{
    [Theory]
    [InlineData("KvStoreClientOptions", "ContactPoints")]
    [InlineData("KvStoreClusterOptions", "ContactPoints")]
    [InlineData("KvStoreLeaseOptions", "Cluster")]
    [InlineData("KvStorePersistenceOptions", "Cluster")]
    [InlineData("KvStoreServiceExtensions", "AddKvStoreClient")]
    [InlineData("KvStoreHostingExtensions", "WithKvStorePersistence")]
    [InlineData("KvStoreHostingExtensions", "WithKvStoreLease")]
    [InlineData("KvStoreHostingExtensions", "WithKvStoreShardRegion")]
    public void A_member_that_has_moved_is_found_at_its_former_place(string type, string member) =>
        Assert.Single(Type.GetType($"KvStore.Hosting.{type}, KvStore.Hosting", throwOnError: true)!.GetMember(member));

    [Fact]
    public void A_static_import_still_finds_the_extension_methods() => Assert.All(
        typeof(KvStoreHostingExtensions).GetMethods().Where(method => method.IsStatic),
        method => Assert.True(method.IsDefined(typeof(ExtensionAttribute), inherit: false), method.Name));
}
