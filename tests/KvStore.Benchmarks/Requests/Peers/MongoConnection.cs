using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace KvStore.Benchmarks.Requests.Peers;

/// <summary>
/// A connection to MongoDB with one OP_MSG in flight. A driver would take much more CPU time from the servers than the load of
/// the other systems does. A reply is valid until the next request.
/// </summary>
internal sealed class MongoConnection : IDisposable
{
    private const int OpMsg = 2013;

    /// <summary>The length, two ids, the operation, the flags, and the kind of the only section.</summary>
    private const int HeaderBytes = 5 * sizeof(int) + 1;

    private byte[] _input = new byte[4096];
    private int _received;

    public MongoConnection(IPEndPoint endpoint)
    {
        Socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            ReceiveTimeout = (int)Waiting.HangGuard.TotalMilliseconds,
        };
        try
        {
            Socket.Connect(endpoint);
        }
        catch
        {
            Socket.Dispose();
            throw;
        }
    }

    public Socket Socket { get; }

    /// <summary>The document of a complete reply.</summary>
    public ReadOnlySpan<byte> Reply => _input.AsSpan(HeaderBytes.._received);

    /// <summary>Whether the command has succeeded, including its writes and their write concern.</summary>
    public bool HasSucceeded =>
        BinaryPrimitives.ReadDoubleLittleEndian(Bson.Find(Reply, "ok"u8)) > 0
        && Bson.Find(Reply, "writeErrors"u8).IsEmpty
        && Bson.Find(Reply, "writeConcernError"u8).IsEmpty;

    public static byte[] Message(string database, params (string Name, object Value)[] command)
    {
        var body = Bson.Document([.. command, ("$db", database)]);
        return
        [
            .. Bson.Int32(HeaderBytes + body.Length), .. Bson.Int32(1), .. Bson.Int32(0), .. Bson.Int32(OpMsg), .. Bson.Int32(0),
            0, .. body,
        ];
    }

    /// <summary>Sends a message, waits for its reply, and returns whether it has succeeded.</summary>
    public bool Call(byte[] message)
    {
        Send(message);
        var isComplete = false;
        while (!isComplete) isComplete = Receive();
        return HasSucceeded;
    }

    public void Send(ReadOnlySpan<byte> message)
    {
        _received = 0;
        Socket.Send(message);
    }

    /// <summary>Receives once, and returns whether that completed the reply.</summary>
    public bool Receive()
    {
        if (_received == _input.Length) Array.Resize(ref _input, 2 * _input.Length);
        var bytes = Socket.Receive(_input.AsSpan(_received));
        if (bytes == 0) throw new EndOfStreamException($"MongoDB at {Socket.RemoteEndPoint} closed the connection.");
        _received += bytes;
        return _received >= HeaderBytes && _received == BinaryPrimitives.ReadInt32LittleEndian(_input);
    }

    public void Dispose() => Socket.Dispose();
}
