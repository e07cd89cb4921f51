using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>An old .NET client must not receive a state that it cannot decode.</summary>
public sealed class EarlierClientsSpec(RespNode node) : IClassFixture<RespNode>
{
    [Fact]
    public async Task A_read_is_refused_with_the_advice_to_update()
    {
        var gateway = node.Spaces.Gateway;
        var key = new BucketKey(BucketName.Default, Key.Of("old"));
        Assert.IsType<ClientProtocol.GetDone>(await gateway.Ask(gateway.Get(key), default));

        var reply = await gateway.Ask(gateway.Get(key) with { IsFromOldClient = true }, default);

        Assert.Contains("Update the package", Assert.IsType<ClientProtocol.BadRequest>(reply).Text, StringComparison.Ordinal);
    }
}
