using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Node.Calls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Transactions;
using KvStore.Wire;

namespace KvStore.Node.Pauses;

/// <summary>
/// Says which writes in a bucket must wait, because they could create or delete a key that a script lists. Only the
/// <see cref="WritePausesActor"/> changes it; any thread may read it.
/// </summary>
internal sealed class WritePause(BucketName bucket)
{
    private readonly Lock _lock = new();
    private volatile ReadOnlyMemory<byte>[] _patterns = [];

    /// <summary>Null once the pause has ended.</summary>
    private List<Action>? _waiting = [];

    public BucketName Bucket => bucket;

    /// <summary>Returns the error for a write that has waited too long.</summary>
    public static string RefusalIn(BucketName bucket) =>
        $"A script is listing the keys of bucket '{bucket}', and this write could change the result; nothing was done. "
        + "Try again. If this recurs, move the script's KEYS or SCAN out of it.";

    public void Add(ReadOnlyMemory<byte> pattern) => _patterns = [.. _patterns, pattern];

    /// <param name="request">A request in the bucket, or null for a transaction, which may still add any key.</param>
    public bool Delays(ClientProtocol.ILeaderRequest? request) => request switch
    {
        null => true,
        ClientProtocol.StrongKeyRequest { Command: StrongOperation.Get } => false,
        ClientProtocol.RunCommand command => Delays(command),
        _ => Matches(request.Key.Key),
    };

    /// <summary>Calls back when the pause ends, or at once if it has. The callback must neither block nor throw.</summary>
    public void WhenEnded(Action ended)
    {
        lock (_lock)
        {
            if (_waiting is not null)
            {
                _waiting.Add(ended);
                return;
            }
        }
        ended();
    }

    public void End()
    {
        List<Action>? waiting;
        lock (_lock)
        {
            waiting = _waiting;
            _waiting = null;
        }
        waiting?.ForEach(static ended => ended());
    }

    private bool Delays(ClientProtocol.RunCommand request)
    {
        // Rows belong to tables and journals, which no script lists.
        if (request.Kind == InvocationKind.Rows) return false;
        if (!ReceivedCommand.TryRead(request, TimeSpan.Zero, out var received, out _)) return true;
        if (InternalBuckets.OnlyReads(received.Command)) return false;

        // A command on several keys may be a script, which can use keys that it has not declared.
        return received.Command is not (KeyCommand or CommandSequence) || Matches(request.Key.Key);
    }

    private bool Matches(Key key) => Array.Exists(_patterns, pattern => GlobPattern.Matches(pattern.Span, key.Span));
}
