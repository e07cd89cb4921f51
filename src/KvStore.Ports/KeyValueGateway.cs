using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.Routing;
using KvStore.Core.SizeLimits;
using KvStore.Core.SortedRows;
using KvStore.Core.StrongCalls;
using KvStore.Node.Announcements;
using KvStore.Node.Calls;
using KvStore.Node.Clocks;
using KvStore.Node.Latches;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Node.Pauses;
using KvStore.Node.PubSub;
using KvStore.Node.Settings;
using KvStore.Ports.Requests;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Ports;

/// <summary>
/// The listeners' access to the store. Sends each request to this node's coordinator with a request ID and a time budget, and
/// bounds the wait for the reply. Thread-safe.
/// </summary>
internal sealed class KeyValueGateway(
    IActorRef coordinator, NodeSettings settings, IWorkQueue? queue = null, ListenerRuntime? runtime = null)
{
    private readonly ulong _session = (runtime ?? ListenerRuntime.Machine).NewSession();
    private readonly PortSender _sender = new(coordinator, RequestAttempts.Grace, runtime, queue);
    private readonly PortSender _internal = new(coordinator, RequestAttempts.Grace, runtime, queue) { IsInternal = true };
    private ulong _lastRequest;

    internal IActorRef Coordinator => coordinator;

    public ListenerRuntime Runtime { get; } = runtime ?? ListenerRuntime.Machine;

    public TimeProvider Time => Runtime.Time;

    /// <summary>Runs the listeners' work that follows a reply.</summary>
    internal IWorkQueue Queue => _sender.Attempts.Queue;

    /// <summary>The node's announcements of changes.</summary>
    public NodeAnnouncements Announcements { get; init; } = new();

    public BucketUses Sizes { get; init; } = new();

    public WriteGate Writes { get; init; } = new();

    /// <summary>
    /// The node's latches, if the gateway's port takes them itself, as the Redis port does. If null, the coordinator takes them
    /// for each request.
    /// </summary>
    public NodeLatches? Latches
    {
        get;
        init
        {
            field = value;
            _sender.TakesLatches = value is not null;
        }
    }

    /// <summary>Returns the actor that pauses the writes at a member, or null if that is unreachable.</summary>
    public Func<NodeId, IActorRef?> PausesOf { get; init; } = static _ => null;

    /// <summary>Returns the stamp of this node's copy of a key with so many replicas, or null if that takes a request.</summary>
    public Func<BucketKey, int, ulong?> CachedStampOf { get; init; } = static (_, _) => null;

    /// <summary>Whether this node's disk has only its reserve left.</summary>
    public Func<bool> IsDiskFull { get; init; } = static () => false;

    /// <summary>Returns whether a client of this port caches keys, and must learn of a write before its reply.</summary>
    public Func<bool> HasTrackingClients { get; set; } = static () => false;

    /// <summary>The time on the monotonic clock of the node's scheduler.</summary>
    public Func<TimeSpan> Uptime { get; init; } = static () => TimeSpan.Zero;

    /// <inheritdoc cref="PortSender.WriteObserver"/>
    public Action<ClientProtocol.ILeaderRequest, CancellationToken>? WriteObserver
    {
        get => _sender.WriteObserver;
        set => _sender.WriteObserver = value;
    }

    /// <summary>The node's admission of requests. If null, all are admitted.</summary>
    public AdmissionGate? Admission
    {
        get => _sender.Attempts.Admission;
        init => _sender.Attempts.Admission = value;
    }

    /// <inheritdoc cref="PortSender.FirstReplyLimit"/>
    public Func<int> FirstReplyLimit
    {
        get => _sender.FirstReplyLimit;
        init => _sender.FirstReplyLimit = value;
    }

    public int MaxValueBytes => settings.Limits.ValueBytes;

    /// <summary>The memory that the requests of all listeners share.</summary>
    public RequestMemory Memory => LeaderGate.Memory;

    /// <summary>Limits the commands that the ports evaluate themselves, together with those of this node's leaders.</summary>
    public LeaderGate LeaderGate
    {
        get;
        init
        {
            field = value;
            _sender.Memory = value.Memory;
        }
    } = new(new RequestMemory(settings.Memory.RequestBytes));

    /// <summary>The node's entry to publish/subscribe.</summary>
    public PubSubHub PubSub { get; init; } = new();

    /// <summary>Counts the outcomes of the ports' requests.</summary>
    public PortRequests Requests { get; init; } = new();

    public StorageSettings Storage => settings.Storage;

    /// <summary>The default and maximum time budget of a request.</summary>
    public TimeSpan MaxBudget => settings.Timeouts.Request;

    /// <summary>The node's clock, which corrects a system clock that is far off. If null, the system clock is used.</summary>
    public NodeClock? Clock { get; init; }

    /// <summary>The time for expiry, in milliseconds since 1970 (UTC).</summary>
    public long Now => Clock?.Now ?? Time.GetUtcNow().ToUnixTimeMilliseconds();

    public PortTicket NewTicket() => _sender.Attempts.NewTicket();

    /// <summary>Returns the memory for a command that a port evaluates itself.</summary>
    public CommandMemory NewCommandMemory(int replyLimit) =>
        CommandMemory.AtPort(LeaderGate, replyLimit, () => Admission?.Now ?? TimeSpan.Zero);

    /// <summary>Returns the context for a command that runs now.</summary>
    public CommandContext CurrentContext() => new(
        Now, (ulong)Runtime.Random.NextInt64(long.MinValue, long.MaxValue), MaxValueBytes, Runtime.CoarseClock)
    {
        ProcessorTime = ThreadClock.IsSupported ? ThreadClock.Read : null,
        ReservesSentinelChannels = PubSub.ReservesSentinelChannels,
    };

    public ClientProtocol.Get Get(BucketKey key, Quorum? quorum = null, bool isInspection = false, bool ignoresValue = false) =>
        new(NextRequest(), key, settings.Timeouts.Request)
        {
            Quorum = quorum,
            IsInspection = isInspection,
            IgnoresValue = ignoresValue,
        };

    /// <summary>Creates a write that replaces the key's content, whatever its type. A null value deletes.</summary>
    public ClientProtocol.Put Put(BucketKey key, ReadOnlyMemory<byte>? value, long expiresAt = 0, bool isRelative = false) =>
        new(NextRequest(), key, value, settings.Timeouts.Request)
        {
            ReplacesObjects = true,
            ExpiresAt = expiresAt,
            HasRelativeExpiry = isRelative,
        };

    public ClientProtocol.StrongKeyRequest Strong(BucketKey key, StrongOperation command) =>
        new(NextRequest(), key, command, settings.Timeouts.Request);

    public ClientProtocol.ListKeys List(BucketName bucket, ScanPosition from, int max) =>
        new(NextRequest(), bucket, from, max, settings.Timeouts.Request);

    /// <summary>
    /// Runs a command on its key's leader. Returns a <see cref="ClientProtocol.CommandDone"/>, a refusal, or null on a timeout.
    /// </summary>
    public Task<IWireMessage?> Run(BucketKey key, Invocation invocation, CancellationToken cancelled) =>
        Run(key, invocation, MaxBudget, cancelled);

    /// <summary>Runs a command with a timeout chosen by the client.</summary>
    public Task<IWireMessage?> Run(BucketKey key, Invocation invocation, TimeSpan within, CancellationToken cancelled) =>
        _sender.Run(key, InvocationCodec.Encode(invocation), within, cancelled);

    /// <summary>Runs a command of the store itself, which may write to an internal bucket.</summary>
    internal Task<IWireMessage?> RunInternal(BucketKey key, Invocation invocation, CancellationToken cancelled) =>
        _internal.Run(key, InvocationCodec.Encode(invocation), MaxBudget, cancelled);

    /// <summary>Runs a request on the rows of a key's partition. The caller has checked the rights.</summary>
    internal Task<IWireMessage?> RunOnRows(BucketKey key, RowRequest request, CancellationToken cancelled) =>
        _internal.Run(key, request.Encode(), MaxBudget, cancelled);

    /// <summary>Writes keys from a backup on their common leader. The reply is the same as for a command.</summary>
    internal Task<IWireMessage?> Restore(BucketName bucket, RestoreBatch batch, CancellationToken cancelled) =>
        _internal.Run(new BucketKey(bucket, batch.Keys[0].Key), RestoreCodec.Encode(batch), MaxBudget, cancelled);

    /// <summary>Reads or writes sorted rows for a restore. The reply is the same as for a command.</summary>
    internal Task<IWireMessage?> Restore(SortedRequest rows, CancellationToken cancelled) =>
        RunOnRows(rows.PartitionKey, rows, cancelled);

    /// <summary>Returns the coordinator's reply, or null on a timeout. <see cref="RequestAttempts"/> retries writes.</summary>
    public Task<IWireMessage?> Ask(ClientProtocol.IClientRequest request, CancellationToken cancelled) =>
        _sender.Send(request, cancelled);

    /// <summary>Like <see cref="Ask"/>, but without a task: the reply goes to <paramref name="pending"/>.</summary>
    internal void Send(ClientProtocol.IClientRequest request, PortRequest pending, CancellationToken cancelled) =>
        pending.Start(_sender, request, cancelled);

    /// <summary>Sends a command to its key's leader. The reply goes to <paramref name="pending"/>.</summary>
    internal void Send(BucketKey key, Invocation invocation, PortRequest pending, CancellationToken cancelled) =>
        Send(_sender.NextCommand(key, InvocationCodec.Encode(invocation), MaxBudget), pending, cancelled);

    /// <summary>Sends a command that does not count as a use of its key.</summary>
    internal void Inspect(BucketKey key, Invocation invocation, PortRequest pending, CancellationToken cancelled)
    {
        var command = _sender.NextCommand(key, InvocationCodec.Encode(invocation), MaxBudget);
        Send(command with { IsInspection = true }, pending, cancelled);
    }

    /// <summary>Runs a command that does not count as a use of its keys.</summary>
    internal Task<IWireMessage?> Inspect(BucketKey key, Invocation invocation, CancellationToken cancelled)
    {
        var command = _sender.NextCommand(key, InvocationCodec.Encode(invocation), MaxBudget);
        return _sender.Send(command with { IsInspection = true }, cancelled);
    }

    public RequestId NextRequest() => new(_session, Interlocked.Increment(ref _lastRequest));
}
