using System.Net.Sockets;
using KvStore.Simulator.Expectations;

namespace KvStore.EndToEnd.Users;

/// <summary>The connections of one <see cref="RedisPort"/> to node processes.</summary>
internal sealed class RealRedis(IReadOnlyList<AnnouncedNode> nodes) : IDisposable
{
    private readonly Dictionary<int, RespClient> _connections = [];

    public async Task<string?> Ask(int node, string[] command)
    {
        try
        {
            if (!_connections.ContainsKey(node)) _connections[node] = await RespClient.Connect(nodes[node].Redis.Port);
        }
        catch (SocketException)
        {
            return RedisPort.NotSent;
        }
        try
        {
            var reply = await _connections[node].Ask(command);
            return reply.Error is null ? reply.Text : $"-{reply.Text}";
        }
        catch (IOException)
        {
            _connections[node].Dispose();
            _connections.Remove(node);
            return RedisPort.NoReply;
        }
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values) connection.Dispose();
    }
}
