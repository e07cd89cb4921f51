namespace KvStore.Simulator.Redis.Ordering;

/// <summary>A Redis connection to a simulated node or to a real server.</summary>
internal interface IPipelinePort
{
    /// <summary>Sends commands without waiting for replies. A command is a line of words.</summary>
    void Send(params IEnumerable<string> commands);

    /// <summary>Returns the next reply, or <see cref="RedisReply.Closed"/> after the last.</summary>
    Task<RedisReply> Receive();
}
