using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace KvStore.Benchmarks.Faults;

/// <summary>
/// Connections to one bucket of one node, each with its own thread. A request never waits for another: if no connection is idle,
/// the pool opens one more. One thread owns the pool.
/// </summary>
internal sealed class ConnectionPool : IDisposable
{
    private const int OpenedInAdvance = 24;

    private readonly IPEndPoint _endpoint;
    private readonly bool _isStrong;
    private readonly Stopwatch _clock;
    private readonly ConcurrentStack<BlockingCollection<Request>> _idle = new();
    private readonly List<(BlockingCollection<Request> Inbox, Thread Thread)> _senders = [];

    public ConnectionPool(IPEndPoint endpoint, bool isStrong, Stopwatch clock)
    {
        _endpoint = endpoint;
        _isStrong = isStrong;
        _clock = clock;
        for (var i = 0; i < OpenedInAdvance; i++) _idle.Push(AddSender(Request.Connect(endpoint, isStrong)));
    }

    public void Send(Request request) => (_idle.TryPop(out var inbox) ? inbox : AddSender(null)).Add(request);

    /// <summary>Waits until every request has ended.</summary>
    public void Dispose()
    {
        foreach (var (inbox, _) in _senders) inbox.CompleteAdding();
        foreach (var (inbox, thread) in _senders)
        {
            thread.Join();
            inbox.Dispose();
        }
    }

    private BlockingCollection<Request> AddSender(RespConnection? connection)
    {
        var inbox = new BlockingCollection<Request>();
        var thread = new Thread(() => Serve(inbox, connection), maxStackSize: 256 * 1024) { IsBackground = true };
        _senders.Add((inbox, thread));
        thread.Start();
        return inbox;
    }

    private void Serve(BlockingCollection<Request> inbox, RespConnection? connection)
    {
        foreach (var request in inbox.GetConsumingEnumerable())
        {
            try
            {
                request.Send(connection ??= Request.Connect(_endpoint, _isStrong));
            }
            catch (Exception cause) when (cause is IOException or SocketException or TimeoutException)
            {
                request.Error = $"disconnected: {cause.Message}";
                connection?.Dispose();
                connection = null;
            }
            request.Ended = _clock.Elapsed.TotalSeconds;
            _idle.Push(inbox);
        }
        connection?.Dispose();
    }
}
