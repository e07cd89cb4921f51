using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using Akka.Remote;
using KvStore.Client.Connection;
using KvStore.Client.Diagnostics;
using KvStore.Client.Locking;
using KvStore.Client.Requests;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Transport;
using KvStore.Wire;
using static KvStore.Client.Requests.CheckedArguments;

namespace KvStore.Client;

/// <summary>
/// A client of a KvStore cluster. It connects through any node, learns the ring, and sends each request directly to a primary of
/// the key. It follows ring changes and retries on another node when one does not reply. A retried write keeps its request id, so
/// that it is applied once. The client is thread-safe, and one instance can serve a whole program.
/// <para>Typed buckets and locks throw when a request fails. The other members report cluster failures as results, and throw only
/// for a caller error, or if no cluster was found.</para>
/// <example><code>
/// await using var client = await KvClient.ConnectAsync(["127.0.0.1:4053"]);
/// var written = await client.OverwriteAsync("fruit", "apple");
/// if (!written.IsDone) Console.WriteLine(written.Problem);
/// var fruit = await client.GetAsync("fruit");
/// Console.WriteLine(fruit.Siblings.Count == 1 ? fruit.Text : fruit.ToString());
/// </code></example>
/// </summary>
public sealed partial class KvClient : IAsyncDisposable, IDisposable
{
    /// <summary>
    /// The extra wait beyond a request's deadline. By then the actor has replied, unless its system has terminated.
    /// </summary>
    private const int GraceSeconds = 5;

    /// <summary>
    /// The timeout for stopping the actor. The actor never blocks, but on a busy machine it may wait for a thread.
    /// </summary>
    private static readonly TimeSpan EndsWithin = TimeSpan.FromMinutes(1);

    private readonly ActorSystem _system;
    private readonly bool _ownsSystem;
    private readonly IActorRef _actor;
    private readonly ClientShards? _shards;
    private readonly KvClientOptions _options;
    private readonly ClientTelemetry _telemetry;
    private readonly StrongBox<Ring?> _ring = new();
    private readonly StrongBox<string?> _whyNoMember = new();
    private readonly ClientLogin _login;
    private readonly ClusterClock _clock;
    private readonly Func<string> _notConnected;
    private readonly ulong _seed;

    /// <summary>Canceled when the actor has stopped, after it has replied to every call that it received.</summary>
    private readonly CancellationToken _stopped;

    /// <summary>Whether the client belongs to its actor system, and so outlives <see cref="Dispose"/>.</summary>
    private readonly bool _isShared;

    /// <summary>The number of requests that are currently being passed to the actor.</summary>
    private int _entering;
    private volatile bool _isEnded;

    private KvClient(
        ActorSystem system, bool ownsSystem, KvClientOptions options, IReadOnlyList<Address> contacts,
        InProcessNode? local = null)
    {
        _system = system;
        _ownsSystem = ownsSystem;
        _options = options;
        _isShared = local is not null;
        _seed = ClientActor.NewSession(system);
        Locks = new LockTaker(this);
        _telemetry = new ClientTelemetry(options.Logger, system.Scheduler, contacts[0]);
        _notConnected = () => _whyNoMember.Value ?? NotConnectedYet.Text(contacts, local);
        Timers = SystemRuntime.Of(system).Timers;
        _login = new ClientLogin(options, Timers);
        _clock = new ClusterClock(system.Scheduler, local);
        var changedIn = new LatestChange();
        _actor = system.ActorOf(ClientActor.Props(options, contacts, local, _ring, _login, changedIn, _whyNoMember, _clock));
        _stopped = WhenStopped(_actor);
        if (local is null) return;
        _shards = new ClientShards(_actor, _ring, local.Ready, () => CallerContext.Without(() =>
            system.ActorOf(ClientActor.Props(options with { LoggerFactory = null }, contacts, local, changedIn: changedIn))));
    }

    internal KvClientOptions Options => _options;

    internal TimeProvider Timers { get; }

    /// <summary>The nodes' time, in Unix milliseconds. Read it only when the client has a ring.</summary>
    internal long WallMilliseconds => _clock.Now;

    /// <summary>Connects using the client's own actor system, which terminates with the client.</summary>
    /// <param name="contactPoints">The initial nodes, as "HOST:PORT" with the remoting port, or as "akka.tcp://NAME@HOST:PORT"
    /// ("akka.ssl.tcp" with TLS). One live node is enough.</param>
    /// <param name="options">The client's options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the attempt and releases its resources.</param>
    /// <exception cref="ArgumentException">A contact point or an option is invalid.</exception>
    /// <exception cref="ConfigurationException">A certificate or key file cannot be read.</exception>
    /// <exception cref="KvConnectException">No node was found in time, or the login was refused.</exception>
    public static Task<KvClient> ConnectAsync(
        IEnumerable<string> contactPoints, KvClientOptions? options = null, CancellationToken cancellationToken = default)
    {
        var (wanted, contacts) = Checked(contactPoints, options);
        if (cancellationToken.IsCancellationRequested) return Task.FromCanceled<KvClient>(cancellationToken);
        return CallerContext.Without(() => ConnectAsync(
            new KvClient(OwnSystem.Create(wanted), ownsSystem: true, wanted, contacts), contacts, cancellationToken));
    }

    /// <summary>
    /// The blocking form of <see cref="ConnectAsync(IEnumerable{string}, KvClientOptions?, CancellationToken)"/>, for callers
    /// that cannot await, such as a service registration:
    /// <c>services.AddSingleton(_ => KvClient.Connect(["127.0.0.1:4053"]))</c>.
    /// </summary>
    /// <param name="contactPoints">The initial nodes, as "HOST:PORT" with the remoting port, or as full addresses.</param>
    /// <param name="options">The client's options; null for the defaults.</param>
    /// <exception cref="ArgumentException">A contact point or an option is invalid.</exception>
    /// <exception cref="ConfigurationException">A certificate or key file cannot be read.</exception>
    /// <exception cref="KvConnectException">No node was found in time, or the login was refused.</exception>
    public static KvClient Connect(IEnumerable<string> contactPoints, KvClientOptions? options = null) =>
        ConnectAsync(contactPoints, options).GetAwaiter().GetResult();

    /// <summary>
    /// Creates a client without waiting for the cluster, which may be down. It connects in the background, and until then each
    /// request waits for at most its timeout.
    /// </summary>
    /// <param name="contactPoints">The initial nodes, as "HOST:PORT" with the remoting port, or as full addresses.</param>
    /// <param name="options">The client's options; null for the defaults.</param>
    /// <exception cref="ArgumentException">A contact point or an option is invalid.</exception>
    /// <exception cref="ConfigurationException">A certificate or key file cannot be read.</exception>
    public static KvClient Create(IEnumerable<string> contactPoints, KvClientOptions? options = null) =>
        Create(contactPoints, options, OwnSystem.Create);

    internal static KvClient Create(
        IEnumerable<string> contactPoints, KvClientOptions? options, Func<KvClientOptions, ActorSystem> newSystem)
    {
        var (wanted, contacts) = Checked(contactPoints, options);
        return CallerContext.Without(() => new KvClient(newSystem(wanted), ownsSystem: true, wanted, contacts));
    }

    /// <summary>
    /// Connects using the caller's actor system, which must have remoting and the settings of <see cref="Configuration"/>.
    /// </summary>
    /// <param name="system">The actor system. It keeps running when the client is disposed.</param>
    /// <param name="contactPoints">The initial nodes, as "HOST:PORT" with the remoting port, or as full addresses.</param>
    /// <param name="options">The client's options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the attempt and releases its resources.</param>
    /// <exception cref="ArgumentException">A contact point or an option is invalid.</exception>
    /// <exception cref="KvConnectException">No node was found in time, or the login was refused.</exception>
    public static Task<KvClient> ConnectAsync(
        ActorSystem system, IEnumerable<string> contactPoints, KvClientOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(contactPoints);
        if (((ExtendedActorSystem)system).Provider is not RemoteActorRefProvider
            || system.Serialization.FindSerializerForType(typeof(ClientProtocol.GetRing)) is not KvSerializer)
            throw new ArgumentException(
                "The actor system lacks the client's settings. Nothing was sent. Add KvClient.Configuration as a fallback: "
                + "ActorSystem.Create(name, config.WithFallback(KvClient.Configuration)).", nameof(system));
        var wanted = (options ?? KvClientOptions.Default).Checked();
        if (wanted.HasPassword && SocketTransport.Of(system) is null)
            throw new ArgumentException(
                "A password needs KvStore's transport, and the actor system uses another. Nothing was sent. "
                + "Let the client create its own actor system.", nameof(options));
        var contacts = ContactPoint.ParseAll(contactPoints, wanted.ClusterName, ProtocolOf(system));
        if (cancellationToken.IsCancellationRequested) return Task.FromCanceled<KvClient>(cancellationToken);
        return CallerContext.Without(
            () => ConnectAsync(new KvClient(system, ownsSystem: false, wanted, contacts), contacts, cancellationToken));
    }

    /// <summary>
    /// The fallback settings that a caller's actor system needs: remoting, and the serializer for the store's messages.
    /// </summary>
    public static Config Configuration { get; } = ConfigurationFactory.FromResource<KvClient>("client.conf")
        .WithFallback(ClusterClientReceptionist.DefaultConfig())
        .WithFallback(DistributedPubSub.DefaultConfig()); // The serializer for the cluster client's envelopes.

    /// <summary>Returns the ring as this client knows it: the members and the assignment of partitions.</summary>
    internal Task<Ring> GetRingAsync() => RingOf(ClientActor.AwaitRing.Instance);

    /// <summary>
    /// Returns the time by which the nodes expire keys. Add a duration to it to compute a <see cref="PutOptions.ExpiresAt"/>
    /// that does not depend on this machine's clock. A connected client sends no request for it.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait for the first connection.</param>
    /// <exception cref="KvException">The client has not reached a node yet, and none answered in time.</exception>
    public Task<DateTimeOffset> GetTimeAsync(CancellationToken cancellationToken = default) => CallerContext.Without(async () =>
    {
        await RequireRing(isFresh: false, cancellationToken);
        return DateTimeOffset.FromUnixTimeMilliseconds(WallMilliseconds);
    });

    /// <summary>Reads a key.</summary>
    /// <param name="key">1 to 2,048 bytes; <see cref="Key.Of"/> creates a key from a string.</param>
    /// <param name="options">The read's options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait. The read continues, and changes nothing.</param>
    /// <returns>The values, the key's absence, or the reason why neither is known.</returns>
    public Task<ReadResult> GetAsync(Key key, GetOptions? options = null, CancellationToken cancellationToken = default)
    {
        var wishes = options ?? GetOptions.Default;
        return Ask<ReadResult>(new ReadCall(NameOf(key, wishes.Bucket), wishes, TimeoutOf(wishes.Timeout)), cancellationToken);
    }

    /// <summary>Reads a key given as a string.</summary>
    /// <inheritdoc cref="GetAsync(Key, GetOptions?, CancellationToken)"/>
    public Task<ReadResult> GetAsync(string key, GetOptions? options = null, CancellationToken cancellationToken = default) =>
        GetAsync(KeyOf(key), options, cancellationToken);

    /// <summary>
    /// Writes a value based on an earlier read, superseding exactly the versions that the context covers. Without a context it
    /// supersedes nothing, and becomes a sibling of any existing value.
    /// </summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="value">At most <see cref="KvClientOptions.MaxValueBytes"/>.</param>
    /// <param name="context">The <see cref="ReadResult.Context"/> of the read, or the <see cref="WriteResult.Context"/> of the
    /// write before.</param>
    /// <param name="options">The write's options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait. The write may still be applied.</param>
    /// <exception cref="ArgumentException">The key or the value is too large. Nothing was sent.</exception>
    public Task<WriteResult> PutAsync(Key key, ReadOnlyMemory<byte> value, CausalToken context = default,
        PutOptions? options = null, CancellationToken cancellationToken = default) =>
        Write(key, Checked(value), WriteMode.WithContext, context, options, cancellationToken);

    /// <summary>Writes a string value under a string key, both encoded as UTF-8.</summary>
    /// <inheritdoc cref="PutAsync(Key, ReadOnlyMemory{byte}, CausalToken, PutOptions?, CancellationToken)"/>
    public Task<WriteResult> PutAsync(string key, string value, CausalToken context = default, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        PutAsync(KeyOf(key), BytesOf(value), context, options, cancellationToken);

    /// <summary>
    /// Writes a value that supersedes exactly the versions that the coordinating replica holds at that time. Concurrent writes at
    /// other replicas remain as siblings.
    /// </summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="value">At most <see cref="KvClientOptions.MaxValueBytes"/>.</param>
    /// <param name="options">The write's options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait. The write may still be applied.</param>
    /// <exception cref="ArgumentException">The key or the value is too large. Nothing was sent.</exception>
    public Task<WriteResult> OverwriteAsync(
        Key key, ReadOnlyMemory<byte> value, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        Write(key, Checked(value), WriteMode.Overwrite, CausalToken.None, options, cancellationToken);

    /// <summary>Overwrites a string key with a string value, both encoded as UTF-8.</summary>
    /// <inheritdoc cref="OverwriteAsync(Key, ReadOnlyMemory{byte}, PutOptions?, CancellationToken)"/>
    public Task<WriteResult> OverwriteAsync(
        string key, string value, PutOptions? options = null, CancellationToken cancellationToken = default) =>
        OverwriteAsync(KeyOf(key), BytesOf(value), options, cancellationToken);

    /// <summary>
    /// Deletes the versions that the context covers. Without a context, deletes whatever the coordinating replica holds at that
    /// time, of any type. A concurrent write survives. The empty context of a result, such as that of a key that was never
    /// written, deletes nothing: the status is <see cref="WriteStatus.Mismatch"/> if the key has a value.
    /// </summary>
    /// <param name="key">1 to 2,048 bytes.</param>
    /// <param name="context">The causal context of the read that the delete is based on.</param>
    /// <param name="options">The delete's options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait. The delete may still be applied.</param>
    public Task<WriteResult> DeleteAsync(Key key, CausalToken context = default, PutOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        // A node would take the empty context for none, and delete a value that was written after the read.
        if (context.SawNothing)
            return DeleteIfUnchangedAsync(key, context, options is null ? null : options with { Quorum = null, Session = null },
                cancellationToken);
        var mode = context.IsNone ? WriteMode.Overwrite : WriteMode.WithContext;
        return Write(key, null, mode, context, options, cancellationToken);
    }

    /// <summary>Deletes a key given as a string.</summary>
    /// <inheritdoc cref="DeleteAsync(Key, CausalToken, PutOptions?, CancellationToken)"/>
    public Task<WriteResult> DeleteAsync(string key, CausalToken context = default, PutOptions? options = null,
        CancellationToken cancellationToken = default) =>
        DeleteAsync(KeyOf(key), context, options, cancellationToken);

    /// <summary>
    /// Closes the client, and terminates its actor system if it created one. Pending requests end immediately, with an unknown
    /// outcome. Later requests fail with <see cref="ObjectDisposedException"/>. The client of an embedded node is shared, and
    /// ends only with its actor system.
    /// </summary>
    public ValueTask DisposeAsync() => new(CallerContext.Without(End));

    /// <summary>The blocking form of <see cref="DisposeAsync"/>.</summary>
    public void Dispose() => CallerContext.Without(End).GetAwaiter().GetResult();

    internal static KvClient OfLocalNode(ActorSystem system)
    {
        var setup = system.Settings.Setup.Get<KvClientSetup>();
        var local = InProcessNode.Of(system);
        var options = (setup.HasValue ? setup.Value.OptionsFor(system) : KvClientOptions.Default).Checked();
        if (options.HasPassword)
            throw new ArgumentException("The client of an embedded node has all rights, and cannot log in. Remove its password.");
        return CallerContext.Without(() => new KvClient(system, ownsSystem: false, options, [local.Address], local));
    }

    private static (KvClientOptions, List<Address>) Checked(IEnumerable<string> contactPoints, KvClientOptions? options)
    {
        ArgumentNullException.ThrowIfNull(contactPoints);
        var wanted = (options ?? KvClientOptions.Default).Checked();
        return (wanted, ContactPoint.ParseAll(
            contactPoints, wanted.ClusterName, wanted.UsesTls ? ContactPoint.Tls : ContactPoint.Plain));
    }

    private async Task End()
    {
        if (_isShared) return;
        _isEnded = true;
        // A caller that missed the flag is about to submit its request. Wait, so that the request precedes End and gets a result.
        SpinWait.SpinUntil(() => Volatile.Read(ref _entering) == 0);
        if (!_system.WhenTerminated.IsCompleted) await _actor.GracefulStop(EndsWithin, ClientActor.End.Instance);
        if (_ownsSystem) await _system.Terminate();
    }

    private static CancellationToken WhenStopped(IActorRef actor)
    {
        var stopped = new CancellationTokenSource();
        _ = actor.WatchAsync().ContinueWith(_ => stopped.Cancel(), TaskScheduler.Default);
        return stopped.Token;
    }

    private static string ProtocolOf(ActorSystem system) =>
        ((ExtendedActorSystem)system).Provider.DefaultAddress is { HasGlobalScope: true } own ? own.Protocol : ContactPoint.Plain;

    private static async Task<KvClient> ConnectAsync(KvClient client, List<Address> contacts, CancellationToken cancelled)
    {
        var timeout = client._options.ConnectTimeout;
        try
        {
            await client.Ask<ClientActor.RingKnown>(ClientActor.AwaitRing.Instance, timeout, cancelled);
            return client;
        }
        catch (Exception problem)
        {
            await client.DisposeAsync();
            if (problem is KvException) throw new KvConnectException(problem.Message, problem);
            if (problem is not AskTimeoutException) throw;
            if (client._whyNoMember.Value is { } cause) throw new KvConnectException(cause, problem);
            var last = client._login.LastTrouble ?? SocketTransport.Of(client._system)?.LastTrouble;
            var trouble = last is null ? "" : $" Last: {last}";
            throw new KvConnectException(
                $"No node answered within {timeout.TotalSeconds:0.#} s at {string.Join(", ", contacts)}. "
                + "Nothing was changed. Check that a node runs there, that the port is its remoting port, "
                + $"and that the cluster has this name.{trouble}",
                problem);
        }
    }

    private Task<WriteResult> Write(Key key, ReadOnlyMemory<byte>? value, WriteMode mode, CausalToken context,
        PutOptions? options, CancellationToken cancelled)
    {
        var wishes = options ?? PutOptions.Default;
        var call = new WriteCall(NameOf(key, wishes.Bucket), value, wishes, TimeoutOf(wishes.Timeout))
        {
            Mode = mode,
            Context = context,
        };
        return Ask<WriteResult>(call, cancelled);
    }

    private Task<T> Ask<T>(ClientCall call, CancellationToken cancelled) =>
        _telemetry.IsEnabled ? Observed<T>(call, cancelled) : Ask<T>(call, call.Timeout, cancelled);

    private Task<T> Observed<T>(ClientCall call, CancellationToken cancelled) =>
        CallerContext.Without(() => _telemetry.Observe(call, observed => Ask<T>(observed, observed.Timeout, cancelled)));

    private Task<T> Ask<T>(object message, TimeSpan maxWait, CancellationToken cancelled)
    {
        if (cancelled.IsCancellationRequested) return Task.FromCanceled<T>(cancelled);
        Interlocked.Increment(ref _entering);
        try
        {
            if (_isEnded || _system.WhenTerminated.IsCompleted)
                return Task.FromException<T>(new ObjectDisposedException(nameof(KvClient)));
            var reply = new AwaitedReply<T>(message, Timers, maxWait, message is ClientCall ? GraceSeconds : 0, cancelled);
            if (!_ownsSystem) reply.FailWhen(_stopped);
            (_shards?.For(message) ?? _actor).Tell(reply, ActorRefs.NoSender);
            return reply.Task;
        }
        finally
        {
            Interlocked.Decrement(ref _entering);
        }
    }

    /// <summary>Ends a wait that would have no result, because the actor has stopped or its system is terminating.</summary>
    private async Task<T> Await<T>(Task<T> question)
    {
        await Task.WhenAny(question.WaitAsync(_stopped));
        ObjectDisposedException.ThrowIf(!question.IsCompleted, this);
        return await question;
    }

    private Task<Ring> RingOf(object question)
    {
        return CallerContext.Without(Asked);

        async Task<Ring> Asked() =>
            (await Ask<ClientActor.RingKnown>(question, _options.RequestTimeout, CancellationToken.None)).Ring;
    }

    /// <summary>Checks a key and copies it, as is done with a value.</summary>
    private BucketKey NameOf(Key key, BucketName? bucket) => key.IsNone
        ? throw new ArgumentException($"A key has 1 to {Key.MaxLength} bytes; this one has none.", nameof(key))
        : new BucketKey(bucket ?? _options.Bucket, Key.Create(key.Memory.ToArray()));

    /// <summary>
    /// Checks a value's size and copies it. A request may be sent after its task was canceled, when the caller has reused the
    /// buffer.
    /// </summary>
    /// <param name="value">The value.</param>
    /// <param name="parameter">The parameter of the public method that the value comes from.</param>
    internal ReadOnlyMemory<byte> Checked(ReadOnlyMemory<byte> value, string parameter = "value")
    {
        if (value.Length <= _options.MaxValueBytes) return value.ToArray();
        throw new ArgumentException(
            $"The value has {value.Length} bytes; at most {_options.MaxValueBytes} are sent (KvClientOptions.MaxValueBytes). "
            + "Nothing was written.",
            parameter);
    }

    private TimeSpan TimeoutOf(TimeSpan? asked, string parameter = "options")
    {
        var timeout = asked ?? _options.RequestTimeout;
        return timeout > TimeSpan.Zero && timeout <= TimeSpan.FromMinutes(1)
            ? timeout
            : throw new ArgumentException(
                $"A request's timeout must be above zero and at most a minute; this one is {timeout}.", parameter);
    }
}
