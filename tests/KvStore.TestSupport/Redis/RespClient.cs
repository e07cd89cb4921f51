using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.TestSupport.Redis;

/// <summary>An asynchronous view of a <see cref="RespConnection"/>, with parsed replies.</summary>
internal sealed class RespClient(RespConnection connection) : IDisposable
{
    public X509Certificate? Certificate => connection.Certificate;

    /// <param name="port">The port on loopback.</param>
    /// <param name="trust">The authorities to trust; null for a connection without TLS.</param>
    public static async Task<RespClient> Connect(int port, X509ChainPolicy? trust = null)
    {
        var opened = new RespConnection(new IPEndPoint(IPAddress.Loopback, port));
        try
        {
            if (trust is not null) await opened.StartTls(trust);
            return new RespClient(opened);
        }
        catch
        {
            opened.Dispose();
            throw;
        }
    }

    public async Task<RedisReply> Ask(params string[] command)
    {
        await connection.SendAsync(RespConnection.Encode(command));
        return await Receive();
    }

    /// <summary>Pipelines the commands, and returns the replies in order.</summary>
    public async Task<IReadOnlyList<RedisReply>> AskAll(IReadOnlyList<string[]> commands)
    {
        var sending = Task.Run(async () =>
        {
            foreach (var command in commands) await connection.SendAsync(RespConnection.Encode(command));
        });
        var replies = new List<RedisReply>();
        while (replies.Count < commands.Count) replies.Add(await Receive());
        await sending;
        return replies;
    }

    public void Dispose() => connection.Dispose();

    private async Task<RedisReply> Receive() => RedisReply.Of((await connection.ReadAsync()).Span);
}
