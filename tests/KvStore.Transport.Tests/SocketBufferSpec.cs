using Akka.Configuration;

namespace KvStore.Transport.Tests;

public sealed class SocketBufferSpec
{
    [Theory]
    [InlineData("", 0)]
    [InlineData("send-buffer-size = 1 MiB, receive-buffer-size = 1 MiB", 1 << 20)]
    public void The_kernel_sizes_the_buffers_unless_they_are_set(string set, int bytes)
    {
        var defaults = ConfigurationFactory.FromResource<Akka.Remote.RemoteSettings>("Akka.Remote.Configuration.Remote.conf");
        var own = ConfigurationFactory.ParseString(set).WithFallback(defaults.GetConfig("akka.remote.dot-netty.tcp"));
        var settings = TransportSettings.Read(own, defaults);
        Assert.Equal((bytes, bytes), (settings.SendBuffer, settings.ReceiveBuffer));
    }
}
