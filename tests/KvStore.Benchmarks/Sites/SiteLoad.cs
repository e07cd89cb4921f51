using System.Collections.Concurrent;
using KvStore.Benchmarks.Faults;

namespace KvStore.Benchmarks.Sites;

/// <summary>
/// An open-loop load without retries. The requests take turns on so many connections that at the default rate only a stall of
/// more than three seconds delays the next one. Each write has a key of its own, so no later write hides its loss.
/// </summary>
internal sealed class SiteLoad
{
    private const int Connections = 720, Readers = 16;

    private static readonly SiteRequestKind[] Kinds = Enum.GetValues<SiteRequestKind>();

    private readonly ConcurrentQueue<SiteRequest> _requests = [];
    private readonly LoadLoop _loop;

    /// <summary>Starts the load.</summary>
    public SiteLoad(IReadOnlyList<RealNode> nodes, int rate, int seconds)
    {
        var prefix = Guid.NewGuid();
        var clients = Enumerable.Range(0, Connections)
            .Select(i => new SiteClient(nodes[i / Kinds.Length % nodes.Count], Kinds[i % Kinds.Length])).ToList();
        clients.ForEach(client => client.Open());
        _loop = new LoadLoop(Connections) { Rate = rate, Seconds = seconds };
        _loop.Start(turns =>
        {
            using var client = clients[turns.Client];
            while (Now < seconds && turns.Next())
            {
                var key = $"{prefix:N}:{turns.Operation}";
                var error = client.Send(key);
                _requests.Enqueue(new SiteRequest(client.Kind, key, client.Node, turns.Due, Now, error));
            }
            return Task.CompletedTask;
        });
    }

    /// <summary>The seconds since the load began.</summary>
    public double Now => _loop.Clock.Elapsed.TotalSeconds;

    /// <summary>Waits until the time is over and every request has ended.</summary>
    public async Task<SiteRequest[]> Finish()
    {
        await _loop.Completion;
        return [.. _requests];
    }

    /// <summary>Reads every written key once, through one node.</summary>
    public ChangeAudit Audit(RealNode node)
    {
        var lost = 0;
        var doubled = 0;
        foreach (var kind in _requests.Where(request => request.IsWrite).GroupBy(request => request.Kind))
        {
            var unread = new ConcurrentQueue<SiteRequest>(kind);
            new LoadLoop(Readers).Run(_ =>
            {
                using var client = new SiteClient(node, kind.Key);
                while (unread.TryDequeue(out var write))
                {
                    var times = client.ReadBack(write.Key);
                    if (times > 1) Interlocked.Increment(ref doubled);
                    if (times == 0 && write.Error is null) Interlocked.Increment(ref lost);
                }
            });
        }
        return new ChangeAudit(lost, doubled);
    }
}
