using KvStore.Http.Contracts.Nodes;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Nodes;

/// <summary>Sends idempotent HTTP requests, and retries them on the next node until a timeout. Thread-safe.</summary>
internal sealed class FailoverClient : IDisposable
{
    private readonly NodeHttpClient[] _endpoints;
    private readonly RetryPolicy _retries;
    private int _current;

    private FailoverClient(NodeHttpClient[] endpoints, NodeStatus status, TimeSpan timeout)
    {
        _endpoints = endpoints;
        Status = status;
        _retries = new RetryPolicy(timeout);
    }

    /// <summary>The status of the first node that has responded.</summary>
    public NodeStatus Status { get; }

    /// <summary>The node for a request that must not be retried.</summary>
    public NodeHttpClient Current => _endpoints[Volatile.Read(ref _current)];

    public static async Task<FailoverClient> Open(ClusterAccess cluster, TimeSpan timeout, CancellationToken cancelled)
    {
        var (first, status) = await cluster.AnyNode(cancelled);
        var others = cluster.Nodes.Where(node => node.Place != first.Place).Select(cluster.ClientOf);
        return new FailoverClient([first, .. others], status, timeout);
    }

    public Task<T> Insist<T>(Func<NodeHttpClient, Task<T>> ask, CancellationToken cancelled) =>
        _retries.While(() => AskCurrent(ask), IsTemporary, cancelled);

    public void Dispose()
    {
        foreach (var endpoint in _endpoints) endpoint.Dispose();
    }

    private static bool IsTemporary(Exception problem) =>
        problem is CliException { ExitCode: not ExitCode.Failed, IsPermanent: false };

    private async Task<T> AskCurrent<T>(Func<NodeHttpClient, Task<T>> ask)
    {
        var asked = Volatile.Read(ref _current);
        try
        {
            return await ask(_endpoints[asked]);
        }
        catch (CliException problem) when (IsTemporary(problem))
        {
            Interlocked.CompareExchange(ref _current, (asked + 1) % _endpoints.Length, asked);
            throw;
        }
    }
}
