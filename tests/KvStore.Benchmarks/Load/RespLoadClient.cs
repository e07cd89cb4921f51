namespace KvStore.Benchmarks.Load;

/// <summary>The load's commands on a Redis port. Each blocks its thread, which is the cheapest way to wait for a reply.</summary>
internal sealed class RespLoadClient(RespConnection connection) : ILoadClient
{
    public bool Blocks => true;

    public ValueTask<RespAnswer> Get(ReadOnlyMemory<byte> key) => new(Call("GET"u8, key));

    public ValueTask<RespAnswer> Set(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) => new(Call("SET"u8, key, value));

    public RespAnswer Call(ReadOnlySpan<byte> name, params ReadOnlySpan<ReadOnlyMemory<byte>> arguments)
    {
        connection.Write(name, arguments);
        connection.Flush();
        return RespAnswer.Of(connection.Read());
    }

    public RespAnswer IncrementInTransaction(string one, string other)
    {
        connection.Write("MULTI");
        connection.Write("INCR", one);
        connection.Write("INCR", other);
        connection.Write("EXEC");
        connection.Flush();
        for (var queued = 0; queued < 3; queued++) connection.Read();
        return RespAnswer.Of(connection.Read());
    }

    public RespAnswer IncrementInScript(string one, string other) =>
        connection.Call("EVAL", "redis.call('incr', KEYS[1]) return redis.call('incr', KEYS[2])", "2", one, other);

    public void Dispose() => connection.Dispose();
}
