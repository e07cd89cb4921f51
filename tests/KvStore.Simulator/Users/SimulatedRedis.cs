using KvStore.Simulator.Expectations;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Users;

/// <summary>The connections of one <see cref="RedisPort"/> to simulated nodes.</summary>
internal sealed class SimulatedRedis(SimulatedCluster cluster, Func<Task> timeout, string bucket)
{
    private readonly Dictionary<int, RedisConnection> _idle = [];

    public async Task<string?> Ask(int node, string[] command)
    {
        _idle.Remove(node, out var connection);
        if (connection is not { IsClosed: false }) connection = await Connect(node);
        if (connection is null) return RedisPort.NotSent;
        var reply = await Exchange(connection, string.Join(' ', command));
        if (reply == RedisReply.Closed) return RedisPort.NoReply;
        _idle[node] = connection;
        if (reply.IsNull) return null;
        return reply.Kind == '-' ? $"-{reply.Text}" : reply.Text;
    }

    public void Close()
    {
        foreach (var connection in _idle.Values) connection.Close();
        _idle.Clear();
    }

    private async Task<RedisConnection?> Connect(int node)
    {
        if (cluster.Listener(node)?.Connect() is not { } connection) return null;
        var reply = await Exchange(connection, $"KV.USE {bucket}");
        if (reply.Kind != '-') return connection;
        if (reply != RedisReply.Closed) connection.Close();
        return null;
    }

    private async Task<RedisReply> Exchange(RedisConnection connection, string command)
    {
        var reply = connection.Ask(command);
        await Task.WhenAny(reply, timeout());
        if (reply.IsCompleted) return await reply;
        connection.Close();
        return RedisReply.Closed;
    }
}
