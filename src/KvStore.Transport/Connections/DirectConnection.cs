using System.Buffers;
using System.Buffers.Binary;

namespace KvStore.Transport.Connections;

/// <summary>
/// A connection outside Akka.Remote that carries frames in both directions between two named endpoints.
/// <para>Owner: the side that connected, or the handler registered for the requested name. The owner calls <see cref="End"/> or
/// <see cref="Cut"/>.</para>
/// <para>Thread-safe, with one reader.</para>
/// <para>Invariants:
/// 1. Frames arrive in order, and no frame arrives after a lost one.
/// 2. The send queue is bounded: a peer that stops reading is disconnected.
/// 3. Received frames are in arrays from the shared pool, which the consumer may return.</para>
/// </summary>
internal sealed class DirectConnection(SocketChannel channel, TransportSettings settings, int room)
{
    /// <summary>The size limit of a login and of its reply.</summary>
    public const int MaxOpeningBytes = 4 << 10;

    public const int MaxBytesBeforeLogin = 64 << 10;

    private readonly ConnectionWriter _outlet = new(channel, room, settings.FlushWithin);
    private readonly FrameReader _frames = new(channel.Stream, settings.GreatestPayload, ArrayPool<byte>.Shared.Rent);
    private volatile string? _whyCut;
    private Action? _onLoggedIn;

    public SocketChannel Channel => channel;

    /// <summary>Is given an exception of the code that serves the connection, which is then closed.</summary>
    public Action<Exception>? OnFailure { get; set; }

    /// <summary>The time that an application has to send its first frame.</summary>
    public TimeSpan HandshakeTimeout => settings.HandshakeTimeout;

    /// <summary>Completes when the connection can neither send nor receive.</summary>
    public Task Closed => _outlet.Closed;

    /// <inheritdoc cref="FrameReader.ArrivingBytes"/>
    public int ArrivingBytes => _frames.ArrivingBytes;

    /// <inheritdoc cref="ConnectionWriter.ReportSent"/>
    public void ReportSent(Action<int> onSent) => _outlet.ReportSent(onSent);

    /// <summary>
    /// Sends a frame now, or as soon as the socket accepts more. Without an event loop, the send is queued behind any pending
    /// work of the thread pool: no thread has to be woken, and frames added meanwhile share one system call. After the end, the
    /// frame is lost like any frame in flight.
    /// </summary>
    public void Send(ReadOnlySpan<byte> frame) =>
        Write(frame, isQueued: channel.Loop is null && ThreadPool.PendingWorkItemCount > 0);

    /// <summary>Like <see cref="Send"/>, but also waits for the ready work of an event loop, which may add frames.</summary>
    public void SendSoon(ReadOnlySpan<byte> frame) =>
        Write(frame, isQueued: channel.Loop is not null || ThreadPool.PendingWorkItemCount > 0);

    /// <summary>Queues a frame. If it returns true, nothing is sent until the caller calls <see cref="Flush"/> once.</summary>
    public bool Gather(ReadOnlySpan<byte> frame)
    {
        if (!_outlet.Gather(frame, out var needsFlush)) OnRefused();
        return needsFlush;
    }

    /// <inheritdoc cref="ConnectionWriter.Flush"/>
    public void Flush() => _outlet.Flush();

    /// <summary>Flushes the queue and closes the connection.</summary>
    public void End() => _outlet.End();

    /// <summary>Aborts the connection. Queued frames are lost.</summary>
    public void Cut() => Cut("it was closed locally");

    /// <summary>Aborts the connection because the code that serves it has thrown.</summary>
    public void Fail(Exception failure)
    {
        OnFailure?.Invoke(failure);
        Cut(failure.Message);
    }

    /// <summary>Aborts a connection on which <see cref="Read"/> is never called.</summary>
    public void Abandon() => _outlet.Close();

    /// <summary>Limits the received frames and the send queue until <see cref="OnLoggedIn"/>, which calls the action.</summary>
    public void RestrictUntilLogin(Action onLoggedIn)
    {
        _frames.Greatest = MaxBytesBeforeLogin;
        _outlet.HighWaterMark = MaxBytesBeforeLogin;
        _onLoggedIn = onLoggedIn;
    }

    /// <summary>Lifts the limits of an application that had not logged in. Only for the reader.</summary>
    public void OnLoggedIn()
    {
        _frames.Greatest = settings.GreatestPayload;
        _outlet.HighWaterMark = room;
        Interlocked.Exchange(ref _onLoggedIn, null)?.Invoke();
    }

    /// <summary>
    /// Returns the first frame if it is small and begins with a wanted byte. Otherwise returns null, having read only five bytes,
    /// and leaves the frame to <see cref="Read"/>.
    /// </summary>
    /// <exception cref="IOException">The connection has ended or the token was canceled. It has been abandoned.</exception>
    public async Task<byte[]?> ReadOpening(Func<byte, bool> isWanted, CancellationToken cancelled)
    {
        try
        {
            var head = new byte[FrameReader.PrefixBytes + 1];
            await channel.Stream.ReadExactlyAsync(head, cancelled).ConfigureAwait(false);
            var length = BinaryPrimitives.ReadInt32LittleEndian(head);
            if (length is <= 0 or > MaxOpeningBytes || !isWanted(head[^1]))
            {
                _frames.Prepend(head);
                return null;
            }
            var frame = new byte[length];
            frame[0] = head[^1];
            await channel.Stream.ReadExactlyAsync(frame.AsMemory(1), cancelled).ConfigureAwait(false);
            return frame;
        }
        catch (Exception problem)
        {
            Abandon();
            throw new IOException(problem.Message, problem);
        }
    }

    /// <summary>Delivers received frames until either side closes the connection. Call it only once.</summary>
    /// <param name="take">Receives each frame.</param>
    /// <param name="pause">Called before each read from the socket, which waits for it.</param>
    /// <returns>A description of why the connection ended.</returns>
    public async Task<string> Read(Action<ArraySegment<byte>> take, Func<ValueTask>? pause = null)
    {
        var reason = "the peer closed the connection";
        try
        {
            do
            {
                while (_frames.TryNext(out var frame)) take(frame);
                if (pause is not null) await pause().ConfigureAwait(false);
            }
            while (await _frames.Fill().ConfigureAwait(false));
        }
        catch (Exception problem)
        {
            reason = problem.Message;
            // An oversized frame is the peer's fault.
            if (problem is not InvalidDataException && !Disconnects.Include(problem)) OnFailure?.Invoke(problem);
        }
        _outlet.Close();
        return _whyCut ?? reason;
    }

    private void Write(ReadOnlySpan<byte> frame, bool isQueued)
    {
        if (!(isQueued ? _outlet.Write(frame) : _outlet.WriteHere(frame))) OnRefused();
    }

    private void OnRefused()
    {
        if (!_outlet.IsEnding) Cut($"the peer is not reading, and more than {_outlet.HighWaterMark:N0} bytes are queued for it");
    }

    private void Cut(string why)
    {
        _whyCut ??= why;
        channel.Dispose();
    }
}
