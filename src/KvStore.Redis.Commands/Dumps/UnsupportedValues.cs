namespace KvStore.Redis.Commands.Dumps;

/// <summary>Names the RDB values that cannot be stored, and skips them, so that the keys after them can be read.</summary>
internal static class UnsupportedValues
{
    private const string ModuleNameCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    /// <summary>Returns what the value is, and how to skip the rest of it; null if its layout is unknown.</summary>
    public static (string What, Action? Skip) Begin(PayloadReader reader, RdbType type) => type switch
    {
        RdbType.Module => ($"The module type '{ModuleName(reader.Unsigned())}'", () => SkipModuleData(reader)),
        _ => ($"RDB type {(byte)type}", null),
    };

    /// <summary>A module writes tagged numbers and strings, so that they can be skipped without it.</summary>
    public static void SkipModuleData(PayloadReader reader)
    {
        while (true)
        {
            var tag = reader.Length();
            if (tag == 0) break;
            if (tag is 1 or 2) reader.Unsigned();
            else if (tag == 5) reader.Text();
            else reader.Take(tag switch { 3 => sizeof(float), 4 => sizeof(double), _ => throw PayloadReader.Damaged() });
        }
    }

    public static void SkipKeyMetadata(PayloadReader reader) => Repeat(reader, () =>
    {
        reader.Take(sizeof(int)); // its class
        SkipModuleData(reader);
    });

    public static void SkipNumbers(PayloadReader reader, int count)
    {
        for (; count > 0; count--) reader.Unsigned();
    }

    /// <summary>Nine characters of six bits, above ten bits of version.</summary>
    public static string ModuleName(ulong id) =>
        string.Concat(Enumerable.Range(0, 9).Select(i => ModuleNameCharacters[(int)(id >> (58 - 6 * i) & 63)]));

    private static void Repeat(PayloadReader reader, Action skipOne)
    {
        for (var left = reader.Length(); left > 0; left--) skipOne();
    }
}
