using System.Net.Sockets;
using System.Text;
using Akka.Actor;

namespace KvStore.Transport.Tests;

/// <summary>A peer that is not an actor system is disconnected, without affecting other peers.</summary>
public sealed class CallersSpec
{
    [Theory]
    [InlineData("", "")]
    [InlineData("0100", "")]
    [InlineData("0A00000001020304", "")]
    [InlineData("0A00000001020304050607080910", "first bytes are not those of an actor system")]
    [InlineData("040000001202080A", "first bytes are not those of an actor system")]
    [InlineData("00000000", "begins with the bytes 00000000")]
    [InlineData("FFFFFF7F", "begins with the bytes FFFFFF7F")]
    [InlineData("474554202F20485454502F312E310D0A0D0A", "it uses HTTP")]
    [InlineData("16030102000100", "it uses TLS, and this system does not")]
    public async Task A_peer_that_sends_nothing_or_garbage_affects_no_other(string sent, string named)
    {
        // A refusal is logged only if the bytes are read before the timeout.
        await using var here = new TestSystem(
            settings: named.Length > 0 ? "" : "akka.remote.dot-netty.tcp.greeting-timeout = 200ms");
        await using var friend = new TestSystem();
        await here.Reaches(friend);
        using var caller = await Call(here);
        await caller.GetStream().WriteAsync(Convert.FromHexString(sent));
        await IsHungUpOn(caller);
        if (named.Length > 0)
            Assert.Contains(named, await here.Says("Refused a connection from 127.0.0.1"), StringComparison.Ordinal);
        await here.Reaches(friend);
        await friend.Reaches(here);
        Assert.DoesNotContain("broke", here.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_that_sends_too_large_a_frame_loses_that_connection_alone()
    {
        await using var here = new TestSystem();
        await using var friend = new TestSystem();
        await using var careless = new TestSystem(settings: "akka.remote.dot-netty.tcp.maximum-frame-size = 4 MiB");
        await here.Reaches(friend);
        await careless.Reaches(here);
        careless.At(here, "echo").Tell(new byte[1 << 20]);
        Assert.Contains(
            $":{careless.Port} broke: a frame of 1,048,", await here.Says("maximum-frame-size"), StringComparison.Ordinal);
        await careless.Reaches(here);
        await here.Reaches(friend);
    }

    [Fact]
    public async Task With_too_many_silent_connections_the_oldest_is_closed()
    {
        await using var here = new TestSystem(
            settings: "akka.remote.dot-netty.tcp { max-strangers = 2, greeting-timeout = 10m }");
        using var first = await Call(here);
        using var second = await Call(here);
        using var third = await Call(here);
        await IsHungUpOn(first);
        await using var friend = new TestSystem();
        await friend.Reaches(here);
        await IsHungUpOn(second);
    }

    [Fact]
    public async Task A_connection_beyond_the_limit_is_closed_and_logged()
    {
        await using var here = new TestSystem(settings: "akka.remote.dot-netty.tcp.max-callers = 1");
        await using var friend = new TestSystem();
        await friend.Reaches(here);
        using var late = await Call(here);
        await IsHungUpOn(late);
        await here.Says("there are 1 connections already (max-callers)");
        await friend.Reaches(here);
    }

    private static async Task<TcpClient> Call(TestSystem system)
    {
        var caller = new TcpClient();
        await caller.ConnectAsync("127.0.0.1", system.Port);
        return caller;
    }

    private static async Task IsHungUpOn(TcpClient caller)
    {
        try
        {
            Assert.Equal(0, await caller.GetStream().ReadAsync(new byte[100]).AsTask().WaitAsync(TestSystem.Timeout));
        }
        catch (IOException)
        {
            // A close with unread data on the other side is a reset.
        }
    }
}
