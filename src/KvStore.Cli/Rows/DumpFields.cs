using System.Text.Json;

namespace KvStore.Cli.Rows;

/// <summary>The names that Redis dump tools use for our columns. They count only in dumps: elsewhere a field such as "hash" means something else.</summary>
internal static class DumpFields
{
    /// <summary>The tools that write rows give each a database and a type.</summary>
    public static bool IsDump(JsonElement row) => row.TryGetProperty("db", out _) && row.TryGetProperty("type", out _);

    public static Column? Find(string name) => name switch
    {
        "values" or "members" or "entries" or "hash" => Column.Value,
        "expiration" or "expireat" => Column.ExpiresAt,
        _ => null,
    };

    /// <summary>Whether it only describes how Redis stored the key.</summary>
    public static bool IsStatistic(string name) => name is "size" or "encoding";
}
