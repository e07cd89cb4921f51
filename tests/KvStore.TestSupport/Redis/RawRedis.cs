using System.Net;
using System.Text;

namespace KvStore.TestSupport.Redis;

/// <summary>A blocking view of a <see cref="RespConnection"/>, which returns replies byte for byte, as Latin-1 text.</summary>
internal sealed class RawRedis(int port) : IDisposable
{
    private readonly RespConnection _connection = new(new IPEndPoint(IPAddress.Loopback, port));

    public string Ask(params string[] command)
    {
        Send(command);
        return Receive();
    }

    public void Send(params string[] command) => SendTogether(command);

    /// <summary>Sends commands in one write.</summary>
    public void SendTogether(params string[][] commands)
    {
        foreach (var command in commands) _connection.Write(command);
        _connection.Flush();
    }

    /// <summary>One whole reply, in either version of the protocol.</summary>
    public string Receive() => Encoding.Latin1.GetString(_connection.Read().Span);

    /// <summary>Like <see cref="Receive()"/>, but fails if the server is silent for a time.</summary>
    public string Receive(TimeSpan within)
    {
        _connection.ReplyWithin = within;
        return Receive();
    }

    public void Dispose() => _connection.Dispose();
}
