using System.Collections.Concurrent;
using System.Net;
using KvStore.Core.Identity;
using KvStore.Ports.Runtime;
using KvStore.Redis.Server.Statistics;

namespace KvStore.Redis.Server;

/// <summary>The Redis listener's open connections, limited to <paramref name="max"/>. Thread-safe.</summary>
internal sealed class RespConnections(int max, ListenerRuntime? runtime = null)
{
    private readonly ConcurrentDictionary<long, RespSession> _open = new();
    private long _lastId;
    private long _rejected;
    private int _count;

    public int Max => max;

    /// <summary>The initial bucket of each connection.</summary>
    public BucketName FirstBucket { get; init; } = BucketName.Default;

    public int Count => Volatile.Read(ref _count);

    /// <summary>The total number of connections accepted.</summary>
    public long Accepted => Volatile.Read(ref _lastId);

    /// <summary>The number of connections rejected because of <see cref="Max"/>.</summary>
    public long Rejected => Volatile.Read(ref _rejected);

    public RespStatistics Statistics { get; } = new(runtime);

    public ListenerRuntime Runtime { get; } = runtime ?? ListenerRuntime.Machine;

    /// <summary>The open connections, oldest first.</summary>
    public IEnumerable<RespSession> Open => _open.Values.Where(session => !session.IsClosing).OrderBy(session => session.Id);

    public RespSession? Find(long id) => _open.GetValueOrDefault(id) is { IsClosing: false } session ? session : null;

    /// <summary>Null when <see cref="Max"/> connections are open.</summary>
    public RespSession? TryEnter(string peer, IPEndPoint? localAddress = null, long descriptor = -1, Action? abort = null)
    {
        if (Interlocked.Increment(ref _count) > max)
        {
            Interlocked.Decrement(ref _count);
            Interlocked.Increment(ref _rejected);
            return null;
        }
        var session = new RespSession(Interlocked.Increment(ref _lastId), peer, FirstBucket, Statistics, Runtime)
        {
            LocalAddress = localAddress,
            Descriptor = descriptor,
            Abort = abort,
        };
        _open[session.Id] = session;
        return session;
    }

    public void Leave(RespSession session)
    {
        if (!_open.TryRemove(session.Id, out _)) return;
        Interlocked.Decrement(ref _count);
        session.End();
    }
}
