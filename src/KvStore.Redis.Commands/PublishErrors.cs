using KvStore.Core.PubSub;

namespace KvStore.Redis.Commands;

/// <summary>The checks of publish/subscribe that the Redis listener and scripts share.</summary>
internal static class PublishErrors
{
    public static readonly Reply.Error SentinelChannel = new(
        "ERR",
        "only nodes may publish on the channels of Redis Sentinel; nothing was sent. "
        + "Use another channel, or set kv-store.listeners.resp.sentinel-name to an empty string.");

    private static readonly Reply.Error NameTooLong = new(
        "ERR", $"a channel or a pattern has at most {Topic.MaxNameBytes} bytes; nothing was done. Use a shorter name.");

    /// <summary>Returns why a channel or a pattern cannot be used, or null.</summary>
    public static Reply.Error? Of(int nameBytes) => nameBytes > Topic.MaxNameBytes ? NameTooLong : null;

    /// <summary>Returns why a message cannot be published, or null.</summary>
    public static Reply.Error? Of(int nameBytes, int payloadBytes, int maxValueBytes) =>
        Of(nameBytes) ?? (payloadBytes > maxValueBytes ? CommandErrors.TooLarge(payloadBytes, maxValueBytes) : null);
}
