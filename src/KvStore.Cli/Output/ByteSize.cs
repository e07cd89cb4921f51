using System.Globalization;
using System.Text.RegularExpressions;

namespace KvStore.Cli.Output;

/// <summary>Formats and parses byte counts. K, M and G are powers of 1,024, as in curl and rsync.</summary>
internal static partial class ByteSize
{
    private static readonly string[] Units = ["B", "KiB", "MiB", "GiB", "TiB"];

    public static string Text(long bytes)
    {
        var unit = Math.Min((int)long.Log2(Math.Max(1, bytes)) / 10, Units.Length - 1);
        return unit == 0
            ? $"{bytes} B"
            : string.Create(CultureInfo.InvariantCulture, $"{bytes / Math.Pow(1024, unit):0.0} {Units[unit]}");
    }

    /// <summary>Parses text such as <c>500K</c>, <c>50MB</c> or <c>1.5GiB/s</c>. Returns null if it is invalid.</summary>
    public static long? Parse(string text)
    {
        if (Form().Match(text) is not { Success: true, Groups: var parts }) return null;
        var unit = parts[2].Success ? "KMG".IndexOf(parts[2].Value, StringComparison.OrdinalIgnoreCase) + 1 : 0;
        return (long)(double.Parse(parts[1].Value, CultureInfo.InvariantCulture) * Math.Pow(1024, unit));
    }

    [GeneratedRegex(@"^([0-9]{1,12}(?:\.[0-9]{1,3})?) ?(?:([KMG])i?)?B?(?:/s)?\z", RegexOptions.IgnoreCase)]
    private static partial Regex Form();
}
