using System.Text.Json;

namespace KvStore.Cli;

/// <summary>Reads the fields of what kv prints with --json. A missing field fails the test.</summary>
internal static class PrintedJson
{
    public static string Text(this JsonElement printed, string name) => printed.GetProperty(name).ToString();

    public static int Number(this JsonElement printed, string name) => printed.GetProperty(name).GetInt32();

    public static bool Is(this JsonElement printed, string name) => printed.GetProperty(name).GetBoolean();

    public static IEnumerable<JsonElement> Items(this JsonElement printed, string name) =>
        printed.GetProperty(name).EnumerateArray();
}
