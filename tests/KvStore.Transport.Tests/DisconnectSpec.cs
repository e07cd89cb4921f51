using Akka.Remote;

namespace KvStore.Transport.Tests;

/// <summary>Tests disconnecting a peer, which recovers an association that is open but delivers nothing.</summary>
public sealed class DisconnectSpec
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Disconnect_closes_a_connection_opened_by_either_side_and_remoting_reconnects(bool fromTheInitiator)
    {
        await using var here = new TestSystem();
        await using var there = new TestSystem();
        await using var bystander = new TestSystem();
        await here.Reaches(there);
        await bystander.Reaches(there);
        var (from, to) = fromTheInitiator ? (here, there) : (there, here);
        Assert.Equal(1, SocketTransport.Of(from.System)!.Disconnect(to.Address));
        await here.Reaches(there);
        await there.Reaches(here);
        Assert.DoesNotContain("broke", bystander.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_connection_is_closed_only_if_its_probe_fails(bool isAnswered)
    {
        await using var here = new TestSystem();
        await using var there = new TestSystem();
        await here.Reaches(there);
        var transport = SocketTransport.Of(here.System)!;
        Assert.Equal(!isAnswered, await transport.DisconnectUnless(there.Address, () => Task.FromResult(isAnswered)));
        if (!isAnswered) await here.Says("broke");
        await here.Reaches(there);
        Assert.Equal(!isAnswered, here.Log.Contains("broke", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_connection_that_opens_during_a_failing_probe_is_kept()
    {
        await using var here = new TestSystem();
        await using var there = new TestSystem();
        await here.Reaches(there);
        var transport = SocketTransport.Of(here.System)!;
        Assert.False(await transport.DisconnectUnless(there.Address, async () =>
        {
            transport.Disconnect(there.Address);
            await here.Says("broke");
            await here.Reaches(there);
            return false;
        }));
    }
}
