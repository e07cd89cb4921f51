using System.Globalization;
using System.Text;
using KvStore.Redis.Commands;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>The replica's side of Redis's replication protocol. One thread reads it.</summary>
internal sealed class ReplicationLink : IDisposable
{
    /// <summary>The commands that may wait in memory while a snapshot is loaded.</summary>
    private const long ReadAheadBytes = 1L << 30;

    /// <summary>Valkey sends a replica only the formats of the version that it states.</summary>
    private const string ValkeyVersion = "9.0.0";

    private static readonly TimeSpan AcknowledgeEvery = TimeSpan.FromSeconds(1);

    private readonly RedisConnection _connection;
    private readonly Lock _sending = new();
    private readonly Timer _timer;
    private long _offset;

    public ReplicationLink(RedisAddress primary, CancellationToken cancelled)
    {
        _connection = RedisConnection.Open(primary, cancelled);
        _timer = new Timer(_ => Acknowledge());
    }

    /// <summary>The offset of the end of the last command that was read.</summary>
    public long Offset => Volatile.Read(ref _offset);

    /// <summary>Whether the next command has begun to arrive.</summary>
    public bool HasMore => _connection.Reader.HasMore;

    /// <summary>Asks for the stream from a position. If the primary no longer has that part, it sends a snapshot first.</summary>
    /// <param name="start">The position, or null to ask for a snapshot.</param>
    /// <param name="snapshot">An empty file, which receives the snapshot if there is one.</param>
    /// <returns>The position of the snapshot or of the first command.</returns>
    public StreamPosition Begin(StreamPosition? start, Stream snapshot)
    {
        // A server that refuses these options still replicates.
        _connection.Try("REPLCONF", "capa", "eof", "capa", "psync2");
        _connection.Try("REPLCONF", "version", ValkeyVersion);
        _connection.ReadAhead(ReadAheadBytes);
        var reply = _connection.Call("PSYNC", start?.History ?? "?", $"{start?.Offset + 1 ?? -1}") as Reply.Status;
        var position = reply?.Word.Split(' ') switch
        {
            ["FULLRESYNC", var history, var offset] =>
                new StreamPosition(history, long.Parse(offset, CultureInfo.InvariantCulture)),
            ["CONTINUE", var history] when start is not null => start with { History = history },
            _ => throw _connection.Unexpected("PSYNC"),
        };
        if (reply.Word.StartsWith("FULLRESYNC", StringComparison.Ordinal)) ReceiveSnapshot(snapshot);
        Volatile.Write(ref _offset, position.Offset);
        _timer.Change(TimeSpan.Zero, AcknowledgeEvery);
        return position;
    }

    public Invocation Next()
    {
        var before = _connection.Reader.Position;
        var command = _connection.Reader.ReadCommand();
        Interlocked.Add(ref _offset, _connection.Reader.Position - before);
        if (command is { Name: "REPLCONF", Arguments: [var request, ..] } && ArgumentParser.Option(request) == "GETACK")
            Acknowledge();
        return command;
    }

    public void Dispose()
    {
        _timer.Dispose();
        _connection.Dispose();
    }

    private void ReceiveSnapshot(Stream file)
    {
        var header = Encoding.ASCII.GetString(_connection.Reader.ReadLine());
        if (header.Split(':') is ["$EOF", var mark])
        {
            ReceiveUntil(Encoding.ASCII.GetBytes(mark), file);
            return;
        }
        if (header is not ['$', .. var digits] || !long.TryParse(digits, CultureInfo.InvariantCulture, out var length))
            throw new RedisException($"{_connection.Server} has not sent its snapshot: {header}.", isTemporary: true);
        while (file.Position < length) file.Write(_connection.Reader.ReadSome(length - file.Position));
    }

    /// <summary>A snapshot of unknown length ends with a mark. Nothing follows it until the replica acknowledges.</summary>
    private void ReceiveUntil(byte[] mark, Stream file)
    {
        byte[] tail = [];
        while (!tail.AsSpan().EndsWith(mark))
        {
            var bytes = _connection.Reader.ReadSome(int.MaxValue);
            file.Write(bytes);
            tail = [.. tail.TakeLast(mark.Length), .. bytes[Math.Max(0, bytes.Length - mark.Length)..]];
        }
    }

    private void Acknowledge()
    {
        try
        {
            lock (_sending) _connection.Send("REPLCONF", "ACK", $"{Offset}");
        }
        catch (Exception problem) when (problem is RedisException or OperationCanceledException)
        {
            // The reading thread finds the connection closed, and reports it.
        }
    }
}
