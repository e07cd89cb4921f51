using System.IO.Pipelines;
using System.Runtime.InteropServices;
using System.Text;
using KvStore.Simulator.Redis.Ordering;
using KvStore.Simulator.Worlds;
using Microsoft.AspNetCore.Connections;

namespace KvStore.Simulator.Redis;

/// <summary>
/// A Redis client's connection. A command is a line of words. It has no timeout, so a reply that never comes fails the run.
/// Only one caller at a time may wait for a reply.
/// </summary>
internal sealed class RedisConnection : IPipelinePort
{
    private readonly World _world;
    private readonly SimulatedSocket _socket;
    private readonly List<byte> _unparsed = [];
    private readonly Queue<RedisReply> _replies = [];
    private TaskCompletionSource? _arrival;

    public RedisConnection(World world, SimulatedSocket socket)
    {
        _world = world;
        _socket = socket;
        _ = ReadUntilClosed();
    }

    public SimulatedListener Listener => _socket.Listener;

    public bool IsClosed { get; private set; }

    public void Send(params IEnumerable<string> commands)
    {
        foreach (var words in commands.Select(command => command.Split(' ')))
            _socket.Send(Encoding.Latin1.GetBytes(
                $"*{words.Length}\r\n{string.Concat(words.Select(word => $"${word.Length}\r\n{word}\r\n"))}"));
    }

    /// <summary>Returns the next reply or push, or <see cref="RedisReply.Closed"/> after the last.</summary>
    public async Task<RedisReply> Receive()
    {
        using var observed = RequestObserver.Begin();
        while (_replies.Count == 0 && !IsClosed) await (_arrival = new TaskCompletionSource()).Task;
        return _replies.TryDequeue(out var reply) ? reply : RedisReply.Closed;
    }

    public async Task<RedisReply[]> Receive(int count)
    {
        var replies = new RedisReply[count];
        for (var i = 0; i < count; i++) replies[i] = await Receive();
        return replies;
    }

    public Task<RedisReply> Ask(string command)
    {
        Send(command);
        return Receive();
    }

    /// <summary>Breaks the connection. Input that has not arrived is lost.</summary>
    public void Abort() => _socket.Abort(new ConnectionAbortedException());

    /// <summary>Closes the sending side. Replies still arrive until the node closes the connection.</summary>
    public void Close() => _socket.ShutDown();

    private async Task ReadUntilClosed()
    {
        while (!IsClosed)
        {
            var read = await Read();
            // The client runs in a step of its own, never inside the listener's flush.
            await _world.Delay(_world.Options.MinDelay);
            foreach (var segment in read.Buffer) _unparsed.AddRange(segment.Span);
            IsClosed = read.IsCompleted || read.IsCanceled;
            if (!IsClosed) _socket.Replies.AdvanceTo(read.Buffer.End);
            Parse();
            _arrival?.TrySetResult();
        }
    }

    private async Task<ReadResult> Read()
    {
        try
        {
            return await _socket.Replies.ReadAsync();
        }
        catch (Exception reset) when (reset is IOException or OperationCanceledException)
        {
            return new ReadResult(default, isCanceled: true, isCompleted: true);
        }
    }

    private void Parse()
    {
        ReadOnlySpan<byte> rest = CollectionsMarshal.AsSpan(_unparsed);
        while (RedisReply.Read(ref rest) is { } reply) _replies.Enqueue(reply);
        _unparsed.RemoveRange(0, _unparsed.Count - rest.Length);
    }
}
