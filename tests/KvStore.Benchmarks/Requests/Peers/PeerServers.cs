using System.Net;
using System.Net.Sockets;

namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>The processes of a <see cref="Peer"/> and their folders. Server 0 is the primary.</summary>
/// <param name="name">The store and its version.</param>
internal sealed class PeerServers(string name, string program, string directory, IReadOnlyList<IPEndPoint> endpoints)
    : IDisposable
{
    public const int Count = 3;

    private readonly List<ChildProcess> _processes = [];

    public string Name => name;

    public IReadOnlyList<IPEndPoint> Endpoints => endpoints;

    public IPEndPoint Primary => endpoints[0];

    public IReadOnlyList<int> ProcessIds => [.. _processes.Select(process => process.Id)];

    /// <param name="argumentsOf">Returns the arguments for a server's endpoint and its empty folder.</param>
    public void Start(Func<IPEndPoint, string, string[]> argumentsOf)
    {
        foreach (var endpoint in endpoints)
        {
            var folder = Directory.CreateDirectory(Path.Combine(directory, $"{endpoint.Port}")).FullName;
            _processes.Add(new ChildProcess([program, .. argumentsOf(endpoint, folder)], $"{folder}.log"));
        }
    }

    /// <summary>Repeats a check of one server until it passes. A failed connection counts as a failed check.</summary>
    /// <exception cref="IOException">A server has exited.</exception>
    public void Until(int server, Func<IPEndPoint, bool> check, string what)
    {
        Waiting.Until(() => Task.FromResult(Passes()), $"{name} {what}", everyMilliseconds: 40).GetAwaiter().GetResult();

        bool Passes()
        {
            if (_processes.Find(process => process.HasExited) is { } exited)
                throw new IOException($"A server of {name} has exited.\n{exited.Log}");
            try
            {
                return check(endpoints[server]);
            }
            catch (Exception notYet) when (notYet is SocketException or IOException)
            {
                return false;
            }
        }
    }

    public void Pause() => _processes.ForEach(process => process.Signal(Posix.SigStop));

    public void Resume() => _processes.ForEach(process => process.Signal(Posix.SigCont));

    public void Dispose()
    {
        foreach (var process in _processes) process.Dispose();
        if (Directory.Exists(directory)) Directory.Delete(directory, recursive: true);
    }
}
