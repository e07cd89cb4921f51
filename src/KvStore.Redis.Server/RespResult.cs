namespace KvStore.Redis.Server;

/// <summary>A reply, and whether the connection ends after it.</summary>
internal readonly record struct RespResult(RespReply Reply, bool CloseAfter = false)
{
    public static implicit operator RespResult(RespReply reply) => new(reply);
}
