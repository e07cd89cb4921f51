using System.Globalization;
using KvStore.Core.Objects;
using KvStore.Simulator.Redis;

namespace KvStore.Simulator.Feeds;

/// <summary>A bucket's content as a text for each key, read with Redis commands that the change feed does not use.</summary>
internal static class BucketText
{
    public static string Of(ObjectType type, long expiresAt, IEnumerable<string> items)
    {
        var ordered = type == ObjectType.List ? items : items.Order(StringComparer.Ordinal);
        return $"{type.Name()} until {expiresAt}: {string.Join(' ', ordered)}";
    }

    public static async Task<Dictionary<string, string>> Read(RedisCluster redis, string bucket)
    {
        var connection = await redis.Connect(bucket: bucket);
        Dictionary<string, string> texts = [];
        foreach (var key in (await connection.Ask("KEYS *")).Texts)
        {
            var name = (await connection.Ask($"TYPE {key}")).Text;
            if (name == "none") continue;
            var type = Enum.GetValues<ObjectType>().FirstOrDefault(one => one.Name() == name);
            var expiry = await connection.Ask($"PEXPIRETIME {key}");
            var expiresAt = expiry.Kind == ':' ? long.Parse(expiry.Text, CultureInfo.InvariantCulture) : 0;
            texts[key] = Of(type, Math.Max(0, expiresAt), ItemsOf(type, await connection.Ask(CommandFor(type, key))));
        }
        connection.Close();
        return texts;
    }

    private static string CommandFor(ObjectType type, string key) => type switch
    {
        ObjectType.Hash => $"HGETALL {key}",
        ObjectType.List => $"LRANGE {key} 0 -1",
        ObjectType.Set => $"SMEMBERS {key}",
        ObjectType.SortedSet => $"ZRANGE {key} 0 -1 WITHSCORES",
        ObjectType.Stream => $"XRANGE {key} - +",
        _ => $"GET {key}",
    };

    private static IEnumerable<string> ItemsOf(ObjectType type, RedisReply reply) => type switch
    {
        _ when reply.Items is null => reply.Texts,
        ObjectType.Hash or ObjectType.SortedSet => reply.Texts.Chunk(2).Select(static pair => string.Join('=', pair)),
        ObjectType.Stream => reply.Items.Select(static entry => entry.Texts[0]),
        _ => reply.Texts,
    };
}
