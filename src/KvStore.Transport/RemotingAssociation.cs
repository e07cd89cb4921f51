using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using KvStore.Transport.Members;

namespace KvStore.Transport;

/// <summary>
/// An Akka.Remote association over one connection. Carries payloads in both directions until either side closes it.
/// <para>Owner: Akka.Remote, which ends it with <see cref="Disassociate"/>, or the transport during shutdown.</para>
/// <para>Thread-safe. One sender and one reader run at a time, on the thread pool.</para>
/// <para>Invariants:
/// 1. The event listener is notified of the disconnect exactly once, after the last payload.
/// 2. Payloads accepted before <see cref="End"/> are sent, within the flush timeout, before the sending side shuts down.
/// 3. A failure here ends only this connection.</para>
/// </summary>
internal sealed class RemotingAssociation : AssociationHandle
{
    private static readonly TimeSpan FirstNudge = TimeSpan.FromMilliseconds(20);

    private readonly SocketChannel _channel;
    private readonly TransportSettings _settings;
    private readonly ConnectionWriter _outlet;
    private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PeerAuthorizer _authorizer;
    private readonly Action<RemotingAssociation> _judge;
    private volatile bool _wasCut;
    private int _hasAssociated;

    /// <param name="local">The local address.</param>
    /// <param name="remote">The remote address: the target of an outbound connection, or the source endpoint of an inbound
    /// one.</param>
    /// <param name="peer">The address of the peer's actor system.</param>
    /// <param name="channel">The underlying channel. The connection takes ownership of it.</param>
    /// <param name="settings">The transport's settings.</param>
    /// <param name="authorizer">Decides which of the peer's frames are delivered.</param>
    /// <param name="judge">Called when a frame from the peer was not delivered.</param>
    public RemotingAssociation(
        Address local, Address remote, Address peer, SocketChannel channel,
        TransportSettings settings, PeerAuthorizer authorizer, Action<RemotingAssociation> judge)
        : base(local, remote)
    {
        Peer = peer;
        _channel = channel;
        _settings = settings;
        _outlet = new ConnectionWriter(channel, settings.HighWaterMark, settings.FlushWithin);
        _authorizer = authorizer;
        _judge = judge;
        // An actor's constructor sets the event listener, and must not run the read loop inline.
        ReadHandlerSource = new TaskCompletionSource<IHandleEventListener>(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public Address Peer { get; }

    /// <summary>The UID that distinguishes the peer's process from others at its address; null before its first frame.</summary>
    public ulong? Uid { get; set; }

    /// <summary>The identity that the peer has announced, or null if it has announced none.</summary>
    public SystemIdentity? Theirs { get; set; }

    public Task Closed => _outlet.Closed;

    /// <summary>
    /// Queues a payload. False means "retry later", and Akka.Remote handles no other event while it retries. A write to an ended
    /// connection therefore returns true: the payload is lost as if in flight, and Akka.Remote receives the disconnect.
    /// </summary>
    public override bool Write(ByteString payload)
    {
        if (!_outlet.Write(payload.Span)) return _outlet.IsEnding;
        if (_hasAssociated == 0 && Interlocked.Exchange(ref _hasAssociated, 1) == 0) Introduce();
        return true;
    }

    /// <summary>Sends this system's identity, if it has one and Akka.Remote's first frame has already been written.</summary>
    public void Introduce()
    {
        if (Volatile.Read(ref _hasAssociated) == 1 && _authorizer.Self is { } self) _outlet.Write(IdentityFrame.Of(self).Span);
    }

    /// <summary>
    /// Rejects a system of another cluster. Sends this system's identity first, so that the peer can log the reason too.
    /// </summary>
    public void Refuse()
    {
        if (_authorizer.Self is { } self) _outlet.Write(IdentityFrame.Of(self).Span);
        End();
    }

    [Obsolete("Obsolete in the base class. Use an overload that takes a reason.")]
    public override void Disassociate() => End();

    /// <summary>Flushes the queue, shuts down the sending side, and lets the peer do the same.</summary>
    public void End() => _outlet.End();

    /// <summary>Aborts the connection. Queued frames are lost, and Akka.Remote is notified.</summary>
    public void Cut()
    {
        _wasCut = true;
        _channel.Dispose();
    }

    /// <summary>Delivers payloads to Akka.Remote until either side closes the connection.</summary>
    /// <param name="first">The frame that was read before the association existed.</param>
    /// <returns>The failure that broke the connection, unless it was ended locally.</returns>
    public async Task<ConnectionEnd> Read(ByteString? first)
    {
        IHandleEventListener? above = null;
        string? problem = null;
        var payloads = 0L;
        try
        {
            // Akka.Remote never sets a listener if it has abandoned the connection attempt in the meantime.
            above = await ReadHandlerSource.Task.WaitAsync(_settings.ConnectWithin).ConfigureAwait(false);
            if (first is not null) Tell(above, first);
            var frames = new FrameReader(_channel.Stream, _settings.GreatestPayload, static length => new byte[length]);
            while (await frames.Fill().ConfigureAwait(false))
            {
                for (; frames.TryNext(out var payload); payloads++) Tell(above, UnsafeByteOperations.UnsafeWrap(payload));
                _answered.TrySetResult();
            }
        }
        catch (Exception failure)
        {
            problem = _wasCut ? "it was closed locally" : failure.Message;
        }
        var wasEnded = _outlet.IsEnding;
        _outlet.Close();
        _answered.TrySetResult();
        above?.Notify(new Disassociated(DisassociateInfo.Unknown));
        return new ConnectionEnd(
            wasEnded ? null : problem, first is null && payloads == 0 && above is not null && !wasEnded && !_wasCut);
    }

    /// <summary>
    /// Sends empty frames until the peer replies, to work around a race in Akka.NET's own transport. That transport flushes when
    /// a read completes. With TLS 1.2 it misses the completion if our first frame arrives before it has processed the end of the
    /// handshake. Its reply then waits for more input, usually a heartbeat four seconds later. An empty frame supplies that input
    /// and has no other effect.
    /// </summary>
    public async Task NudgeUntilAnswered()
    {
        if (!_channel.IsTls12) return;
        for (var pause = FirstNudge; ; pause *= 2)
        {
            await _answered.Task.WaitAsync(pause).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_answered.Task.IsCompleted) return;
            if (_outlet.HasSpoken) Write(ByteString.Empty);
        }
    }

    /// <summary>
    /// Delivers a payload. After the end, payloads are read and dropped, so that a reset cannot lose our last frames.
    /// </summary>
    private void Tell(IHandleEventListener above, ByteString payload)
    {
        if (payload.Length == 0 || _outlet.IsEnding || _wasCut) return;
        if (_authorizer.Takes(this, payload)) above.Notify(new InboundPayload(payload));
        else _judge(this);
    }
}

/// <summary>The way in which a connection ended.</summary>
/// <param name="Problem">The failure that broke it; null after an orderly close by either side.</param>
/// <param name="WasUnheard">Whether the peer closed it before sending anything.</param>
internal readonly record struct ConnectionEnd(string? Problem, bool WasUnheard);
