using System.Net.Sockets;
using Akka.Actor;

namespace KvStore.Transport.Tests;

/// <summary>Actor systems communicate, whichever transport each of them uses.</summary>
public sealed class InteroperabilitySpec
{
    public static TheoryData<Kind, Kind> Pairs =>
        new() { { Kind.Ours, Kind.Ours }, { Kind.Ours, Kind.DotNetty }, { Kind.DotNetty, Kind.Ours } };

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task Under_load_all_messages_arrive_in_order(Kind one, Kind other)
    {
        await using var here = new TestSystem(one);
        await using var there = new TestSystem(other);
        await here.Reaches(there);
        await there.Reaches(here);
        await Task.WhenAll(SendsInOrder(here, there, 20_000), SendsInOrder(there, here, 20_000));
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task Frames_up_to_the_maximum_size_arrive_unchanged(Kind one, Kind other)
    {
        const int greatest = 4 << 20, envelope = 400;
        const string settings = "akka.remote.dot-netty.tcp.maximum-frame-size = 4 MiB";
        await using var here = new TestSystem(one, settings: settings);
        await using var there = new TestSystem(other, settings: settings);
        await here.Reaches(there);
        foreach (var size in (int[])[0, 1, 32_000, 32_764, 32_768, 65_536, 1 << 20, greatest - envelope])
        {
            var sent = new byte[size];
            new Random(size).NextBytes(sent);
            Assert.Equal(sent, await here.At(there, "echo").Ask<byte[]>(sent, TestSystem.Timeout));
        }
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    public async Task A_peer_that_comes_back_at_its_port_is_found_again(Kind one, Kind other)
    {
        await using var here = new TestSystem(one);
        var port = FreePorts.Next();
        await using (var there = new TestSystem(other, port)) await here.Reaches(there);
        await using var again = new TestSystem(other, port);
        await here.Reaches(again);
        await again.Reaches(here);
    }

    [Fact]
    public async Task With_a_small_send_queue_order_is_kept_and_nothing_is_lost()
    {
        await using var here = new TestSystem(settings: "akka.remote.dot-netty.tcp.write-buffer-high-water-mark = 64 KiB");
        await using var there = new TestSystem();
        await here.Reaches(there);
        await SendsInOrder(here, there, 5_000, bytes: 4_000);
    }

    [Theory]
    [InlineData(Kind.Ours)]
    [InlineData(Kind.DotNetty)]
    public async Task A_system_that_shuts_down_sends_what_is_queued(Kind other)
    {
        await using var there = new TestSystem(other);
        await using (var here = new TestSystem(settings: TestSystem.PatientFlush))
        {
            await here.Reaches(there);
            var order = await here.At(there, "order").ResolveOne(TestSystem.Timeout);
            for (var i = 0; i < 2_000; i++) order.Tell(Numbered(i, 4_000));
        }
        Assert.Equal("in order", await there.Order.Ask<string>(1_999, TestSystem.Timeout));
    }

    [Theory]
    [InlineData("::1", "[::1]")]
    [InlineData("localhost", "localhost")]
    public async Task Addresses_may_be_of_IPv6_or_names(string hostname, string shown)
    {
        if (!Socket.OSSupportsIPv6 && hostname.Contains(':', StringComparison.Ordinal)) return;
        var settings = $"akka.remote.dot-netty.tcp.hostname = \"{hostname}\"";
        await using var here = new TestSystem(settings: settings);
        await using var there = new TestSystem(settings: settings);
        Assert.Equal(shown, there.Address.Host);
        await here.Reaches(there);
        await there.Reaches(here);
        Assert.Equal(1, SocketTransport.Of(there.System)!.Disconnect(Address.Parse($"akka.tcp://test@{shown}:{here.Port}")));
        await here.Reaches(there);
    }

    private static async Task SendsInOrder(TestSystem here, TestSystem there, int count, int bytes = 4)
    {
        var order = await here.At(there, "order").ResolveOne(TestSystem.Timeout);
        var inOrder = there.Order.Ask<string>(count - 1, TestSystem.Timeout);
        for (var i = 0; i < count; i++) order.Tell(Numbered(i, bytes));
        Assert.Equal("in order", await inOrder);
    }

    private static byte[] Numbered(int number, int bytes)
    {
        var message = new byte[bytes];
        BitConverter.TryWriteBytes(message, number);
        return message;
    }
}
