using System.Net;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Node.Actors;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Accounts;
using KvStore.Redis.Server.Commands;
using KvStore.Redis.Server.Failover;
using KvStore.Redis.Server.PubSub;
using KvStore.Redis.Server.Pushes;
using KvStore.Redis.Server.Slots;
using KvStore.Redis.Server.Statistics;
using KvStore.Redis.Server.Tracking;
using KvStore.Transport.Loop;

namespace KvStore.Redis.Server;

/// <summary>
/// The state of one connection. Owner: that connection. All its commands may read the state; only those that run alone
/// (<see cref="CommandFlags.ChangesSession"/>) change it. Any thread may call <see cref="Push"/>, <see cref="AddCleanup"/> and
/// <see cref="Close"/>.
/// </summary>
internal sealed class RespSession(
    long id, string peer, BucketName? firstBucket = null, RespStatistics? statistics = null, ListenerRuntime? runtime = null)
    : IThreadPoolWorkItem
{
    private readonly Lock _lock = new();
    private List<Action>? _cleanups;
    private volatile BlockingCommand? _blocking;
    private volatile bool _isClosing;
    private bool _hasEnded;

    /// <summary>The connection's sequence number on this node, starting at 1.</summary>
    public long Id { get; } = id;

    /// <summary>The client's address.</summary>
    public string Peer { get; } = peer;

    public ListenerRuntime Runtime { get; } = runtime ?? ListenerRuntime.Machine;

    /// <summary>The address that the client connected to; null for a connection without a socket.</summary>
    public IPEndPoint? LocalAddress { get; init; }

    /// <summary>The socket's file descriptor; -1 for a connection without a socket.</summary>
    public long Descriptor { get; init; } = -1;

    /// <summary>Null unless the connection is to the cluster port.</summary>
    internal SlotClient? Slots { get; set; }

    public ConnectionPurpose Purpose => field ??= new ConnectionPurpose(this);

    public RespVersion Version { get; set; } = RespVersion.Resp2;

    /// <summary>The client's name; empty until CLIENT SETNAME.</summary>
    public string Name { get; set; } = "";

    /// <summary>The client library and its version, from CLIENT SETINFO.</summary>
    public string Library { get; set; } = "";

    public string LibraryVersion { get; set; } = "";

    /// <summary>The bucket that serves as database 0. KV.USE changes it.</summary>
    public BucketName Bucket { get; set; } = firstBucket ?? BucketName.Default;

    /// <summary>The database chosen by SELECT.</summary>
    public int Database { get; set; }

    /// <summary>The bucket of the selected database.</summary>
    public BucketName Selected => Database == 0 ? Bucket : Databases.NameOf(Database);

    /// <summary>
    /// True once the client has selected an existing database, false if it has only tried others, and null if it has tried none.
    /// Some libraries ignore a failed SELECT and continue as if it had succeeded.
    /// </summary>
    public bool? HasSelected { get; set; }

    /// <summary>
    /// Whether the last KV.USE has failed. A pipeline's later commands are meant for that bucket, and would use the previous one.
    /// </summary>
    public bool LacksBucket { get; set; }

    /// <summary>Whether the connection has sent a command that may write.</summary>
    public bool HasWritten { get; set; }

    public SessionLogin Login => field ?? Interlocked.CompareExchange(ref field, new SessionLogin(Close), null) ?? field;

    /// <summary>The current rights. They can change at any time.</summary>
    public Rights Rights => Login.Rights;

    /// <summary>Whether the client has authenticated, or does not need to.</summary>
    public bool IsAuthenticated => Login.Current is not null;

    /// <summary>The options from REPLCONF.</summary>
    internal SyncOptions SyncOptions { get; set; }

    /// <summary>Shared by all connections of the node.</summary>
    internal RespStatistics Statistics { get; } = statistics ?? new RespStatistics();

    internal ConnectionActivity Activity { get; } = new((runtime ?? ListenerRuntime.Machine).Time.GetTimestamp());

    /// <summary>
    /// The watched keys and queued commands for the next EXEC, or null. Only the connection's reader changes it.
    /// </summary>
    internal RespTransaction? Transaction { get; set; }

    /// <summary>Returns the partitions whose keys this connection lists and counts; null for all.</summary>
    internal IReadOnlySet<PartitionId>? Share() => Slots?.Directory.View()?.Share;

    /// <summary>The number of selectable databases. Redis Cluster has one.</summary>
    internal int DatabaseCount => Slots is null ? Databases.Count : 1;

    /// <summary>Null before the first subscription.</summary>
    internal ChannelSubscriptions? Subscriptions { get; set; }

    public bool IsSubscribed => Subscriptions is { IsEmpty: false };

    /// <summary>Whether the connection accepts only the commands that RESP2 can tell from messages.</summary>
    public bool IsInSubscribedMode => IsSubscribed && Version == RespVersion.Resp2;

    /// <summary>Null while CLIENT TRACKING is off.</summary>
    internal TrackingClient? Tracking { get; set; }

    /// <summary>Whether a cleanup that turns tracking off is registered.</summary>
    internal bool HasTrackingCleanup { get; set; }

    public bool IsMonitor { get; set; }

    public ReplyMode ReplyMode { get; set; }

    /// <summary>CLIENT NO-TOUCH: whether its reads leave the order of eviction as it is.</summary>
    public bool NoTouch { get; set; }

    /// <summary>CLIENT NO-EVICT: whether other connections are closed first when pushes take too much memory.</summary>
    public bool NoEvict
    {
        get;
        set
        {
            field = value;
            Pushes?.IsEvictedLast = value;
        }
    }

    /// <summary>Null until the connection is served.</summary>
    internal PushQueue? Pushes { get; set; }

    /// <summary>The size of the replies and pushes that have not been written.</summary>
    public long UnsentBytes => Activity.UnsentBytes + (Pushes?.Bytes ?? 0);

    /// <summary>The connection's latest command that may block, which may have finished.</summary>
    internal BlockingCommand? Blocking
    {
        get => _blocking;
        set => _blocking = value;
    }

    public bool IsBlocked => _blocking is { IsBlocked: true };

    /// <summary>Whether the connection has ended, or <see cref="Close"/> was called. It then starts no more commands.</summary>
    public bool IsClosing => _isClosing;

    /// <summary>Aborts the transport.</summary>
    internal Action? Abort { get; init; }

    /// <summary>
    /// Queues an out-of-band message, in the order that <see cref="PushQueue"/> describes. It never waits and runs no cleanup, so
    /// the caller may hold a lock. Returns false if the connection is closing.
    /// </summary>
    public bool Push(EncodedPush push) => !IsClosing && Pushes?.Add(push) == true;

    /// <summary>Registers an action that runs once, at RESET or when the connection ends. If it has ended, it runs now.</summary>
    public void AddCleanup(Action cleanup)
    {
        lock (_lock)
        {
            if (!_hasEnded)
            {
                (_cleanups ??= []).Add(cleanup);
                return;
            }
        }
        cleanup();
    }

    /// <summary>Closes the connection without sending its remaining output. The cleanups run later, on another thread.</summary>
    public void Close()
    {
        if (Interlocked.Exchange(ref _isClosing, true)) return;
        _blocking?.Interrupt(Interruption.Closed);
        new ThreadPoolQueue(Runtime.Failures is null ? null : (_, failure) => Report(failure)).Post(this);
    }

    /// <summary>Reports a bug in the work for this connection, and closes it.</summary>
    public void Fail(Exception failure)
    {
        Report(failure);
        Close();
    }

    void IThreadPoolWorkItem.Execute() => Abort?.Invoke();

    /// <summary>Releases what the connection holds, once it has ended.</summary>
    public void End()
    {
        lock (_lock)
        {
            _hasEnded = true;
            _isClosing = true;
        }
        Pushes?.Close();
        Login.StopWatching();
        RunCleanups();
    }

    /// <summary>Restores the state of a new connection, for RESET.</summary>
    public void Reset()
    {
        RunCleanups();
        Version = RespVersion.Resp2;
        ReplyMode = ReplyMode.On;
        NoTouch = false;
        NoEvict = false;
        Transaction = null;
        Name = "";
        if (Slots is not null) Slots = new SlotClient(Slots.Directory);
        Bucket = firstBucket ?? BucketName.Default;
        Database = 0;
        HasSelected = null;
        LacksBucket = false;
        SyncOptions = default;
        Login.Set(null);
    }

    private void RunCleanups()
    {
        List<Action>? cleanups;
        lock (_lock)
        {
            cleanups = _cleanups;
            _cleanups = null;
        }
        foreach (var cleanup in cleanups ?? [])
        {
            try
            {
                cleanup();
            }
            catch (Exception failure) when (Runtime.Failures is not null)
            {
                // The other cleanups must still release what the connection holds.
                Fail(failure);
            }
        }
    }

    private void Report(Exception failure) => Runtime.Failures?.Report(PortFailures.Resp, failure);
}

/// <summary>Whether a connection's replies are sent, as CLIENT REPLY has chosen.</summary>
internal enum ReplyMode
{
    On,
    Off,

    /// <summary>The next command gets no reply.</summary>
    SkipsNext,

    /// <summary>The latest command gets no reply.</summary>
    Skips,
}
