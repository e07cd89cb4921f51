using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Redis.Server.Pushes;

namespace KvStore.Redis.Server.Tracking;

/// <summary>
/// A connection that has turned tracking on. Its reader owns <see cref="HasCaching"/>; the <see cref="TrackingTable"/>'s lock
/// guards the rest.
/// </summary>
/// <param name="session">The connection.</param>
/// <param name="closed">Its token, by which its requests are recognized.</param>
internal sealed class TrackingClient(RespSession session, CancellationToken closed)
{
    /// <summary>A write that is forgotten before its announcement causes an invalidation despite NOLOOP.</summary>
    private const int WritesPerGeneration = 1024;

    private static readonly RespReply Invalidate = RespReply.OfText("invalidate"), Message = RespReply.OfText("message");
    private static readonly RespReply Channel = RespReply.OfText("__redis__:invalidate");

    private HashSet<RequestId> _newerWrites = [], _olderWrites = [];

    public CancellationToken Token => closed;

    public TrackingOptions Options { get; set; } = new();

    /// <summary>The keys that it has read, and has not been told to drop.</summary>
    public HashSet<BucketKey> Keys { get; } = [];

    /// <summary>Whether CLIENT CACHING applies to the next command or transaction.</summary>
    public bool HasCaching { get; set; }

    /// <summary>Closes the connection if its patterns change, since its cache could then miss invalidations.</summary>
    public IDisposable? SamePatterns { get; set; }

    public bool IsRedirectBroken { get; set; }

    /// <param name="keys">An array of keys, or null for all.</param>
    public static EncodedPush InvalidationOf(RespReply keys) => EncodedPush.Of(Invalidate, keys);

    /// <summary>Returns whether the keys that a command reads are tracked. Called in the order of the commands.</summary>
    public bool OnCommand(string name)
    {
        var tracks = !Options.Broadcasts && (Options.OptsIn ? HasCaching : !Options.OptsOut || !HasCaching);
        HasCaching &= name is "CLIENT" or "MULTI";
        return tracks;
    }

    public void OnWrite(RequestId request)
    {
        if (_newerWrites.Count == WritesPerGeneration)
        {
            _olderWrites = _newerWrites;
            _newerWrites = [];
        }
        _newerWrites.Add(request);
    }

    public bool Ignores(RequestId author) => Options.NoLoop && (_newerWrites.Contains(author) || _olderWrites.Contains(author));

    /// <summary>Sends an invalidation. A RESP2 connection can receive one only while it is a subscriber.</summary>
    /// <param name="key">The key, or null for all. Both connections must be allowed to read it.</param>
    /// <param name="connections">Finds the target of a redirection.</param>
    public void Send(BucketKey? key, RespConnections connections)
    {
        var target = Options.Redirect == 0 ? session : connections.Find(Options.Redirect);
        if (target is null)
        {
            IsRedirectBroken = true;
            if (session.Version == RespVersion.Resp3)
                session.Push(EncodedPush.Of(RespReply.OfText("tracking-redir-broken"), new RespReply.Integer(Options.Redirect)));
            return;
        }
        if (key is { } read && !(MayRead(session, read) && MayRead(target, read))) return;
        var keys = key is { Key: var name } ? new RespReply.Array([new RespReply.Bulk(name.Memory)]) : RespReply.Null;
        if (target.Version == RespVersion.Resp3) target.Push(InvalidationOf(keys));
        else if (Options.Redirect != 0 && target.IsSubscribed) target.Push(EncodedPush.Of(Message, Channel, keys));
    }

    private static bool MayRead(RespSession reader, BucketKey key) => reader.Rights.Allows(Access.ToKey(Role.Read, key));
}
