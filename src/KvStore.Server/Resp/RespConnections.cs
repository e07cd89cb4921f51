using System.Collections.Concurrent;
using KvStore.Core.Identity;

namespace KvStore.Server.Resp;

/// <summary>The connections of this door: at most <paramref name="max"/> at one time. Any thread.</summary>
public sealed class RespConnections(int max, bool needsPassword)
{
    private readonly ConcurrentDictionary<long, RespSession> _open = new();
    private long _lastId;
    private long _answeredBefore;
    private int _count;

    public int Max => max;

    /// <summary>The bucket in which each of them begins.</summary>
    public BucketName FirstBucket { get; init; } = BucketName.Default;

    public int Count => Volatile.Read(ref _count);

    /// <summary>How many there have ever been.</summary>
    public long Accepted => Volatile.Read(ref _lastId);

    /// <summary>How many commands have been answered on all that there have ever been.</summary>
    public long Answered => Volatile.Read(ref _answeredBefore) + _open.Values.Sum(session => session.Answered);

    /// <summary>Those that are open now, oldest first.</summary>
    public IEnumerable<RespSession> Open => _open.Values.OrderBy(session => session.Id);

    /// <summary>Null when there are which is the most.</summary>
    public RespSession? TryEnter(string peer)
    {
        if (Interlocked.Increment(ref _count) > max)
        {
            Interlocked.Decrement(ref _count);
            return null;
        }
        var session = new RespSession(Interlocked.Increment(ref _lastId), peer, needsPassword, FirstBucket);
        _open[session.Id] = session;
        return session;
    }

    public void Leave(RespSession session)
    {
        if (!_open.TryRemove(session.Id, out _)) return;
        Interlocked.Decrement(ref _count);
        Interlocked.Add(ref _answeredBefore, session.Answered);
    }
}
