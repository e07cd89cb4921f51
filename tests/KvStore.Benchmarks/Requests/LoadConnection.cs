using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.Benchmarks.Engine;

namespace KvStore.Benchmarks.Requests;

/// <summary>
/// A non-blocking connection of a <see cref="WorkloadRun"/>, with one pipeline in flight. It allocates only for errors.
/// </summary>
/// <param name="latencies">Receives the latency of each successful operation, counted from the sending of its pipeline.</param>
/// <param name="onError">Receives the code of each error reply.</param>
internal sealed class LoadConnection(IPEndPoint endpoint, int depth, LatencyHistogram latencies, Action<string> onError)
    : IDisposable
{
    private readonly RespConnection _connection = new(endpoint);
    private readonly int[] _repliesDue = new int[depth];
    private readonly bool[] _endsWithWait = new bool[depth];
    private int _operations, _finished;
    private bool _hasFailed, _hasSentWait;
    private long _sentAt;

    public Socket Socket => _connection.Socket;

    private bool IsWaitReplyDue => _finished < _operations && _endsWithWait[_finished] && _repliesDue[_finished] == 1;

    public void Prepare(string? bucket, string? login)
    {
        if (login is not null) _connection.Require(["AUTH", .. login.Split(' ')]);
        if (bucket is not null) _connection.Require("KV.USE", bucket);
        Socket.Blocking = false;
    }

    public void Add(CommandTemplate command, int key, ulong random)
    {
        command.Write(_connection.Reserve(command.Length), key, random);
        _endsWithWait[_operations] = command.EndsWithWait;
        _hasSentWait |= command.EndsWithWait;
        _repliesDue[_operations++] = command.Replies;
    }

    public void Send()
    {
        _sentAt = Stopwatch.GetTimestamp();
        // The server has read all earlier requests, so the socket's buffer has room for a whole pipeline.
        _connection.Flush();
    }

    /// <summary>Reads what has arrived, and returns whether it completed the pipeline.</summary>
    public bool Receive()
    {
        if (!_connection.TryFill()) return false;
        var nanoseconds = (long)Stopwatch.GetElapsedTime(_sentAt).TotalNanoseconds;
        while (_connection.TryRead(out var reply)) Count(reply.Span, nanoseconds);
        if (_operations == 0 || _finished < _operations) return false;
        _operations = 0;
        _finished = 0;
        return true;
    }

    public void Dispose() => _connection.Dispose();

    private void Count(ReadOnlySpan<byte> reply, long nanoseconds)
    {
        // Kvrocks occasionally answers a WAIT twice. In a load with WAIT, no other command returns an integer.
        if (_hasSentWait && reply[0] == ':' && !IsWaitReplyDue)
        {
            onError("repeated replies to WAIT");
            return;
        }
        if (_finished == _operations) throw new IOException($"The server at {endpoint} sent more replies than expected.");
        // EXEC returns the error of one of its commands as an element.
        var error = reply[0] == '*' ? reply.IndexOf("\n-"u8) : -1;
        if (error >= 0) reply = reply[(error + 1)..];
        // Every key has been written, so a GET that finds none has failed, and would make reads look cheaper than they are.
        if (reply[0] == '-' || reply.StartsWith("$-1"u8) || reply.StartsWith("*-1"u8))
        {
            onError(reply[0] == '-' ? Encoding.ASCII.GetString(reply[1..reply.IndexOfAny(" \r\n"u8)]) : "missing values");
            _hasFailed = true;
        }
        if (--_repliesDue[_finished] > 0) return;
        if (_endsWithWait[_finished] && reply.StartsWith(":0"u8))
        {
            onError("timeouts of WAIT");
            _hasFailed = true;
        }
        if (!_hasFailed) latencies.Add(nanoseconds);
        _hasFailed = false;
        _finished++;
    }
}
