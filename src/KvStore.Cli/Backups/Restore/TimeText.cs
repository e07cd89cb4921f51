using System.Globalization;
using System.Text.RegularExpressions;
using KvStore.Backups.Restore;

namespace KvStore.Cli.Backups.Restore;

/// <summary>Reads times as people type them, and writes them with their zone.</summary>
internal static partial class TimeText
{
    private const string Examples =
        "Use a time such as 14:32:05, 'yesterday 5pm', '2026-01-31 14:32 Europe/Berlin', 2026-01-31T13:32:05Z or '10m ago'";

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    private static readonly string[] UtcFormats =
        ["yyyyMMdd-HHmmss", "yyyyMMdd'T'HHmmss'Z'", "ddd, d MMM yyyy HH:mm:ss 'GMT'", "ddd MMM d HH:mm:ss 'UTC' yyyy"];

    private static readonly string[] ClockFormats = ["H:mm", "H:mm:ss.FFF", "htt", "h:mmtt", "h:mm:sstt", "h:mm:ss.FFFtt"];

    /// <summary>Returns a time in whole milliseconds, with the offset of the text's zone, or else of the local one.</summary>
    /// <exception cref="CliException">The text is not a time, or is ambiguous.</exception>
    public static DateTimeOffset Parse(string text, DateTimeOffset now, TimeZoneInfo local)
    {
        try
        {
            var time = Read(text.Trim(), now, local) ?? throw Wrong(text, "is not a time", Examples);
            return time.AddTicks(-(time.Ticks % TimeSpan.TicksPerMillisecond));
        }
        catch (Exception problem) when (problem is FormatException or ArgumentException or OverflowException)
        {
            throw Wrong(text, "is not a valid time", Examples);
        }
    }

    /// <summary>Returns a time in its own zone and in UTC, with its age, which shows a wrong zone at a glance.</summary>
    public static string Describe(DateTimeOffset time, DateTimeOffset now)
    {
        var distance = (now - time).Duration() switch
        {
            { Days: > 0 } span => $"{span.Days} d {span.Hours} h",
            { Hours: > 0 } span => $"{span.Hours} h {span.Minutes} min",
            { Minutes: > 0 } span => $"{span.Minutes} min {span.Seconds} s",
            var span => $"{span.Seconds} s",
        };
        var clock = time.ToString("yyyy-MM-dd HH:mm:ss.FFF", Invariant);
        var age = time > now ? "from now" : "ago";
        return time.Offset == TimeSpan.Zero
            ? $"{clock} UTC ({distance} {age})"
            : $"{clock} {time.ToString("zzz", Invariant)} ({ExactTime.Text(time)}, {distance} {age})";
    }

    private static DateTimeOffset? Read(string text, DateTimeOffset now, TimeZoneInfo local)
    {
        const DateTimeStyles utc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AllowInnerWhite;
        if (DateTimeOffset.TryParseExact(text, UtcFormats, Invariant, utc, out var time)) return time;
        if (text.TrimStart('@') is { Length: 10 or 13 } digits && digits.All(char.IsAsciiDigit))
            return DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(digits.PadRight(13, '0'), Invariant));
        if (Relative().Match(text) is { Success: true, Groups: var parts })
        {
            var seconds = parts["count"].Captures.Zip(parts["unit"].Captures, (count, unit) => Seconds(count.Value, unit.Value));
            return TimeZoneInfo.ConvertTime(now.AddSeconds(-seconds.Sum()), local);
        }
        return Absolute().Match(text) is { Success: true } match ? ReadAbsolute(match, now, local) : null;
    }

    private static double Seconds(string count, string unit) =>
        (char.IsAsciiDigit(count[0]) ? double.Parse(count, Invariant) : 1)
        * char.ToUpperInvariant(unit[0]) switch { 'S' => 1, 'M' => 60, 'H' => 3600, _ => 86400 };

    private static DateTimeOffset ReadAbsolute(Match match, DateTimeOffset now, TimeZoneInfo local)
    {
        var zone = ZoneOf(match) ?? local;
        var today = DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(now, zone).DateTime);
        var date = match.Groups["date"].Value.ToUpperInvariant() switch
        {
            "" or "TODAY" => today,
            "YESTERDAY" => today.AddDays(-1),
            var typed => DateOnly.ParseExact(typed.Replace('/', '-'), "yyyy-M-d", Invariant),
        };
        var clock = match.Groups["clock"].Value + match.Groups["fraction"].Value.Replace(',', '.') + match.Groups["half"].Value;
        var time = date.ToDateTime(TimeOnly.ParseExact(clock.ToUpperInvariant(), ClockFormats, Invariant));
        if (zone.IsInvalidTime(time) || zone.IsAmbiguousTime(time))
            throw Wrong(match.Value, $"is skipped or repeated when the clocks change in {zone.Id}", "Add an offset, as +01:00");
        return new DateTimeOffset(time, zone.GetUtcOffset(time));
    }

    private static TimeZoneInfo? ZoneOf(Match match)
    {
        if (match.Groups["sign"] is { Success: true, Value: var sign })
        {
            var offset = new TimeSpan(Number("hours"), Number("minutes"), 0);
            return TimeZoneInfo.CreateCustomTimeZone("offset", sign == "-" ? -offset : offset, null, null);
        }
        var name = match.Groups["zone"].Value;
        if (name.Length == 0) return null;
        if (name.ToUpperInvariant() is "Z" or "UTC" or "GMT") return TimeZoneInfo.Utc;
        // Windows knows these names only through ICU, which kv does not load.
        var names = OperatingSystem.IsWindows() ? "" : ", a name like Europe/Berlin,";
        return name.Contains('/') && TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone)
            ? zone
            : throw Wrong(match.Value, "has an unknown zone", $"Use UTC{names} or an offset such as +01:00");

        int Number(string group) => int.Parse($"0{match.Groups[group].Value}", Invariant);
    }

    private static CliException Wrong(string text, string why, string advice) =>
        new(ExitCode.Usage, $"'{text}' {why}; nothing was done. {advice}.");

    [GeneratedRegex(
        @"\A-?((?<count>[0-9]+(\.[0-9]+)?|an?\s)\s*(?<unit>s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?)\s*)+(ago)?\z",
        RegexOptions.IgnoreCase)]
    private static partial Regex Relative();

    [GeneratedRegex(
        @"\A((?<date>[0-9]{4}[-/][0-9]{1,2}[-/][0-9]{1,2}|today|yesterday)(T|\s+(at\s+)?))?"
        + @"(?<clock>[0-9]{1,2}(:[0-9]{2}){0,2})((?<fraction>[.,][0-9]{1,3})[0-9]*)?\s*((?<half>[ap]m)\b)?\s*"
        + @"((UTC|GMT)?(?<sign>[+-])(?<hours>[0-9]{1,2})(:?(?<minutes>[0-5][0-9]))?|(?<zone>[a-z][a-z0-9_/+-]*))?\z",
        RegexOptions.IgnoreCase)]
    private static partial Regex Absolute();
}
