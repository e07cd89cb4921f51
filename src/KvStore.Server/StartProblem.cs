using System.Net.Sockets;
using Akka.Configuration;
using Akka.Remote;
using KvStore.Data;
using KvStore.Node;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Transport;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Server;

/// <summary>
/// The exit code and message of a node that failed to start or had to stop. Every exception is mapped to one, so that none
/// terminates the process unhandled.
/// </summary>
/// <param name="Code">One of <see cref="NodeExitCode"/>.</param>
/// <param name="Message">What happened, whether anything changed, and what to do next.</param>
internal sealed record StartProblem(int Code, string Message)
{
    public static StartProblem Of(Exception problem) => StartFailure.Of(problem) switch
    {
        SettingsException or ConfigurationException => new(NodeExitCode.Settings, StartFailure.Of(problem).Message),
        NodeStoppedException stopped => new(stopped.IsExcluded ? NodeExitCode.Stopped : NodeExitCode.HadToStop, stopped.Message),
        SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain } name => new(
            NodeExitCode.Ports, $"The name in akka.remote.dot-netty.tcp.hostname has no address ({name.Message}). "
                + "Nothing was started. Set it to an address of this machine, and public-hostname to the name that others use."),
        RemoteTransportException or SocketException or IOException { InnerException: AddressInUseException or SocketException } =>
            new(NodeExitCode.Ports, StartFailure.Of(problem).Message),
        StorageIOException disk => new(
            NodeExitCode.Data,
            $"{disk.Message} The node did not start. Set kv-store.storage.directory to a directory that this user can write to."),
        DataSetException or StorageException or UnauthorizedAccessException or IOException =>
            new(NodeExitCode.Data, StartFailure.Of(problem).Message),
        var unknown => new(NodeExitCode.HadToStop,
            "The node stopped for an unexpected reason. All confirmed writes are on disk. Start it again. "
            + $"If it stops again, report this:\n{unknown}"),
    };
}
