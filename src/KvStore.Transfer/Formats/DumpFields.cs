using System.Text.Json;

namespace KvStore.Transfer.Formats;

/// <summary>
/// The column names that Redis dump tools use. They apply only to dumps, because in other files a field such as "hash" means
/// something else.
/// </summary>
internal static class DumpFields
{
    /// <summary>Returns whether a row comes from a dump tool. Such tools give each row a database and a type.</summary>
    public static bool IsDump(JsonElement row) => row.TryGetProperty("db", out _) && row.TryGetProperty("type", out _);

    public static Column? Find(string name) => name switch
    {
        "values" or "members" or "entries" or "hash" => Column.Value,
        "expiration" or "expireat" => Column.ExpiresAt,
        _ => null,
    };

    /// <summary>Returns whether a field only describes how Redis stored the key.</summary>
    public static bool IsStatistic(string name) => name is "size" or "encoding";
}
