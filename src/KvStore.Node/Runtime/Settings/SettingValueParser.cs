using System.Globalization;
using System.Text.RegularExpressions;

namespace KvStore.Node.Settings;

/// <summary>Normalizes flags, durations and sizes to the form that Akka.NET reads. Pure.</summary>
internal static partial class SettingValueParser
{
    /// <summary>
    /// Maps lowercase unit names to Akka.NET's. Ambiguous letters are omitted: <c>M</c> could be a minute, a month or a megabyte.
    /// </summary>
    private static readonly Dictionary<string, string> Units = new(StringComparer.Ordinal)
    {
        ["ms"] = "ms",
        ["msec"] = "ms",
        ["msecs"] = "ms",
        ["milli"] = "ms",
        ["millis"] = "ms",
        ["millisecond"] = "ms",
        ["milliseconds"] = "ms",
        ["s"] = "s",
        ["sec"] = "s",
        ["secs"] = "s",
        ["second"] = "s",
        ["seconds"] = "s",
        ["min"] = "m",
        ["mins"] = "m",
        ["minute"] = "m",
        ["minutes"] = "m",
        ["h"] = "h",
        ["hr"] = "h",
        ["hrs"] = "h",
        ["hour"] = "h",
        ["hours"] = "h",
        ["d"] = "d",
        ["day"] = "d",
        ["days"] = "d",
        ["b"] = "b",
        ["byte"] = "b",
        ["bytes"] = "b",
        ["kb"] = "kB",
        ["mb"] = "MB",
        ["gb"] = "GB",
        ["tb"] = "TB",
        ["kib"] = "KiB",
        ["mib"] = "MiB",
        ["gib"] = "GiB",
        ["tib"] = "TiB",
    };

    /// <summary>The size units that allow a fraction, such as 1.5 GiB.</summary>
    private static readonly Dictionary<string, decimal> Sizes = new(StringComparer.Ordinal)
    {
        ["kB"] = 1_000, ["MB"] = 1_000_000, ["GB"] = 1_000_000_000, ["TB"] = 1_000_000_000_000,
        ["KiB"] = 1L << 10, ["MiB"] = 1L << 20, ["GiB"] = 1L << 30, ["TiB"] = 1L << 40,
    };

    /// <summary>The keywords that some Akka.NET settings accept in place of a number, a duration or a size.</summary>
    private static readonly string[] Words = ["infinite", "infinity", "unlimited", "undefined", "none", "all", "auto"];

    /// <summary>Parses a flag. Returns null if it is neither on nor off.</summary>
    public static bool? Flag(string text) => text.Trim().ToLowerInvariant() switch
    {
        "on" or "true" or "yes" => true,
        "off" or "false" or "no" => false,
        _ => null,
    };

    /// <summary>Rewrites a quantity with a unit that Akka.NET reads. Returns any other text unchanged.</summary>
    public static string Quantity(string text)
    {
        if (Form().Match(text) is not { Success: true } match
            || !Units.TryGetValue(match.Groups["unit"].Value.ToLowerInvariant(), out var unit))
            return text;
        var number = match.Groups["number"].Value;
        return number.Contains('.', StringComparison.Ordinal) && Sizes.TryGetValue(unit, out var size)
            && decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var count)
            && count < long.MaxValue / size
            ? string.Create(CultureInfo.InvariantCulture, $"{decimal.Truncate(count * size):0}b")
            : number + unit;
    }

    /// <summary>Parses a size, whose unit is optional. Returns null for any other text, or a part of one byte.</summary>
    public static long? Bytes(string text)
    {
        var parts = Form().Match(text).Groups;
        var unit = parts["unit"].Length == 0 ? "b" : Units.GetValueOrDefault(parts["unit"].Value.ToLowerInvariant(), "");
        var size = unit == "b" ? 1 : Sizes.GetValueOrDefault(unit);
        return size > 0
            && decimal.TryParse(
                parts["number"].Value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var count)
            && count < long.MaxValue / size && (count == 0 || count * size >= 1)
            ? (long)(count * size)
            : null;
    }

    /// <summary>Parses a duration, which is in seconds unless it has a unit. Returns null for any other text.</summary>
    public static TimeSpan? Duration(string text)
    {
        var parts = Form().Match(text).Groups;
        var name = parts["unit"].Value.ToLowerInvariant();
        var unit = Units.GetValueOrDefault(name, name) switch
        {
            "ms" => TimeSpan.FromMilliseconds(1),
            "s" or "" => TimeSpan.FromSeconds(1),
            "m" => TimeSpan.FromMinutes(1),
            "h" => TimeSpan.FromHours(1),
            "d" => TimeSpan.FromDays(1),
            _ => TimeSpan.Zero,
        };
        var isNumber = double.TryParse(
            parts["number"].Value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var count);
        return isNumber && unit > TimeSpan.Zero && count < TimeSpan.MaxValue / unit ? unit * count : null;
    }

    /// <summary>Returns whether the text may be a number, a duration, a size or a flag, in any unit.</summary>
    public static bool IsQuantity(string text) =>
        Flag(text) is not null || Form().IsMatch(text) || Words.Contains(text.Trim().ToLowerInvariant());

    [GeneratedRegex(@"^\s*(?<number>[+-]?\d+(\.\d+)?)\s*(?<unit>[A-Za-z]*|%)\s*$")]
    private static partial Regex Form();
}
