using System.Net;
using System.Net.Sockets;
using System.Reflection;
using Akka.Remote;
using KvStore.Node;
using KvStore.Node.Settings;
using KvStore.Server;
using KvStore.Storage;

namespace KvStore.Listeners.Tests;

/// <summary>Every startup failure has an exit code for its kind, and a message that says what to do.</summary>
public sealed class StartProblemSpec
{
    public static TheoryData<Exception, int, string> Problems => new()
    {
        { new SettingsException(["kv-store.x: is not a setting"]), NodeExitCode.Settings, "nothing was started" },
        {
            new AggregateException(new TargetInvocationException(new RemoteTransportException("Port 1 is taken.", null!))),
            NodeExitCode.Ports,
            "Port 1 is taken."
        },
        { new SocketException((int)SocketError.HostNotFound), NodeExitCode.Ports, "akka.remote.dot-netty.tcp.hostname" },
        {
            new StorageIOException("open", "/data/LOCK", 13, "Permission denied"), NodeExitCode.Data, "kv-store.storage.directory"
        },
        { new NodeStoppedException(isExcluded: true), NodeExitCode.Stopped, "was removed from the ring" },
        {
            new NotSupportedException("Unknown boolean format"),
            NodeExitCode.HadToStop,
            "report this:\nSystem.NotSupportedException: Unknown boolean format"
        },
    };

    [Theory]
    [MemberData(nameof(Problems))]
    public void Every_failure_has_an_exit_code_and_says_what_to_do(Exception problem, int code, string message)
    {
        var described = StartProblem.Of(problem);
        Assert.Equal(code, described.Code);
        Assert.Contains(message, described.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_listeners_port_that_is_taken_is_found_before_anything_is_started()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var listeners = TestListeners.Read(
            ConfigurationFiles.Parse(
                $"kv-store.listeners {{ resp.port = 0, http.port = {((IPEndPoint)other.LocalEndpoint).Port} }}")
                .WithFallback(ConfigurationFiles.Reference));
        var described = StartProblem.Of(Assert.Throws<IOException>(() => ListenerPorts.EnsureFree(listeners)));
        Assert.Equal(NodeExitCode.Ports, described.Code);
        Assert.StartsWith(
            $"The HTTP port cannot listen on {other.LocalEndpoint}: another program uses this port", described.Message,
            StringComparison.Ordinal);
        Assert.EndsWith(
            "set another port in kv-store.listeners.http.port. Nothing was started.", described.Message,
            StringComparison.Ordinal);
    }
}
