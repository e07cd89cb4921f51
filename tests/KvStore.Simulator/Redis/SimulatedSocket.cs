using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Runtime.ExceptionServices;
using KvStore.Transport.Loop;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace KvStore.Simulator.Redis;

/// <summary>
/// A client's connection as its listener sees it. Input arrives in order, in pieces of random size, while the process runs.
/// Network partitions do not affect it.
/// </summary>
internal sealed class SimulatedSocket : DefaultConnectionContext, IDuplexPipe, IConnectionLifetimeNotificationFeature
{
    private readonly Pipe _input, _output;
    private readonly CancellationTokenSource _closed = new(), _closing = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<byte> _unsent = [];
    private bool _isDelivering, _isShutDown;

    public SimulatedSocket(SimulatedListener listener)
        : base("simulated")
    {
        var options = new PipeOptions(
            readerScheduler: PipeScheduler.Inline, writerScheduler: listener, useSynchronizationContext: false);
        _input = new Pipe(options);
        _output = new Pipe(options);
        Listener = listener;
        Transport = this;
        RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 1);
        ConnectionClosed = _closed.Token;
        ConnectionClosedRequested = _closing.Token;
        Features.Set<IConnectionLifetimeNotificationFeature>(this);
    }

    public SimulatedListener Listener { get; }

    public CancellationToken ConnectionClosedRequested { get; set; }

    /// <summary>Completes when the handler has returned.</summary>
    public Task Ended => _ended.Task;

    /// <summary>The client's end of the output. A cancelled read means a reset.</summary>
    public PipeReader Replies => _output.Reader;

    PipeReader IDuplexPipe.Input => _input.Reader;

    PipeWriter IDuplexPipe.Output => _output.Writer;

    /// <summary>Runs the handler. An exception that Kestrel would only log fails the run.</summary>
    public async Task Serve(ConnectionHandler handler)
    {
        try
        {
            await handler.OnConnectedAsync(this);
        }
        catch (Exception failure)
        {
            Listener.Soon(ExceptionDispatchInfo.Capture(failure).Throw);
        }
        await _output.Writer.CompleteAsync();
        _ended.SetResult();
    }

    public void Send(ReadOnlySpan<byte> bytes)
    {
        if (_isShutDown) return;
        _unsent.AddRange(bytes);
        if (!_isDelivering) Listener.Soon(() => _ = Deliver());
        _isDelivering = true;
    }

    /// <summary>Closes the client's sending side, after the bytes that it has sent.</summary>
    public void ShutDown()
    {
        Send([]);
        _isShutDown = true;
    }

    public void RequestClose() => _closing.Cancel();

    public void Reset() => Replies.CancelPendingRead();

    public override void Abort(ConnectionAbortedException abortReason)
    {
        Reset();
        Listener.Soon(_closed.Cancel);
    }

    private async Task Deliver()
    {
        var count = Listener.Random.Chance(0.7) ? _unsent.Count : Listener.Random.Next(_unsent.Count + 1);
        _input.Writer.Write([.. _unsent[..count]]);
        _unsent.RemoveRange(0, count);
        StageMeter.Enter(Stage.Port); // the handler reads inline
        await _input.Writer.FlushAsync();
        StageMeter.Enter(Stage.Other);
        _isDelivering = _unsent.Count > 0;
        if (_isDelivering) Listener.Soon(() => _ = Deliver());
        else if (_isShutDown) await _input.Writer.CompleteAsync();
    }
}
