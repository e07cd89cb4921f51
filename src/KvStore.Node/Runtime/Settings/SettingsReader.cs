using System.Diagnostics.CodeAnalysis;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace KvStore.Node.Settings;

/// <summary>
/// Reads settings from HOCON and collects every error, so that one start reports them all.
/// <para>Used once, by the code that starts a node. It has no defaults: those are only in hocon/reference.conf.</para>
/// </summary>
/// <param name="config">The settings.</param>
/// <param name="where">Returns the location at which a path was set, or null for a default or an unknown location.</param>
internal sealed class SettingsReader(Config config, Func<string, string?>? where = null)
{
    private readonly List<string> _mistakes = [];
    private readonly HashSet<string> _read = [];
    private readonly HashSet<string> _wrong = [];

    /// <summary>The paths that have been read.</summary>
    public IReadOnlySet<string> PathsRead => _read;

    internal bool IsStandalone => ConfigurationFiles.IsStandalone(config);

    /// <summary>Whether the user has set the path, even if to its default. False if the origins are unknown.</summary>
    internal bool IsGiven(string path) => where?.Invoke(path) is not null;

    /// <summary>Returns a reader of the same settings that has read nothing yet.</summary>
    internal SettingsReader Restarted() => new(config, where);

    /// <exception cref="SettingsException">Any setting read so far was missing, unreadable or out of range.</exception>
    public void ThrowIfAny()
    {
        if (_mistakes.Count > 0) throw new SettingsException(_mistakes);
    }

    public void Mistake(string path, string message)
    {
        _wrong.Add(path);
        _mistakes.Add(where?.Invoke(path) is { } place ? $"{place}: {path}: {message}" : $"{path}: {message}");
    }

    /// <summary>
    /// Returns whether none of these settings has an error, so that comparing them cannot cause a follow-on error.
    /// </summary>
    public bool AreGood(params string[] paths) => !paths.Any(_wrong.Contains);

    public int Int(string path, int min, int max) => InRange(path, "a whole number", value => value.GetInt(), min, max);

    public TimeSpan Duration(string path, TimeSpan min, TimeSpan max) =>
        InRange(path, "a duration (500ms, 5s, 10m, 2h, 1d)", value => Plain(value).GetTimeSpan(allowInfinite: false), min, max);

    public long Bytes(string path, long min, long max) =>
        InRange(
            path, "a size (100 b, 64 KiB, 1 MiB, 2 GiB)", value => Plain(value).GetByteSize() ?? throw new FormatException(), min,
            max);

    /// <summary>Reads a size. Returns null for "auto".</summary>
    internal long? BytesOrAuto(string path, long min, long max)
    {
        _read.Add(path);
        return OfTheRuntime(path) == "auto" ? null : Bytes(path, min, max);
    }

    /// <summary>Returns null for <c>auto</c>.</summary>
    internal int? IntOrAuto(string path, int min, int max)
    {
        _read.Add(path);
        return OfTheRuntime(path) == "auto" ? null : Int(path, min, max);
    }

    public bool Flag(string path) =>
        TryRead(path, "on or off", value => SettingValueParser.Flag(TextOf(value)) ?? throw new FormatException(), out var flag)
        && flag;

    public string Text(string path) => Printable(path, Verbatim(path));

    /// <summary>Reads a string that may have any character.</summary>
    internal string Verbatim(string path) => TryRead(path, "a string", TextOf, out var text) ? text : "";

    /// <summary>Reads a password, without the line break with which a file or a Kubernetes Secret often ends.</summary>
    internal string Password(string path)
    {
        var text = Verbatim(path);
        var password = text.TrimEnd('\r', '\n');
        // An empty password would leave the port open.
        if (text.Length > 0 && password.Length == 0 && AreGood(path)) Mistake(path, "is only a line break");
        return Printable(path, password);
    }

    public IReadOnlyList<string> Texts(string path) =>
        TryRead(path, "a list of strings: [\"one\", \"another\"]", TextsOf, out var texts) ? texts : [];

    /// <summary>Returns an Akka.NET setting without validating it, or null if it is missing or is not a string.</summary>
    public string? OfTheRuntime(string path)
    {
        try
        {
            return config.HasPath(path) ? config.GetString(path) : null;
        }
        catch (Exception problem) when (problem is FormatException or ConfigurationException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns a string exactly as written. Akka.NET trims whitespace and reads "null" as no value, which would leave a port
    /// without its password.
    /// </summary>
    internal static string TextOf(HoconValue value)
    {
        var parts = PartsOf(value);
        return parts.All(part => part.IsString())
            ? string.Concat(parts.Select(part => part.GetString()))
            : throw new FormatException();
    }

    private static HoconValue Plain(HoconValue value) => HoconSettings.TextOf(SettingValueParser.Quantity(TextOf(value)));

    internal static IReadOnlyList<string> TextsOf(HoconValue value)
    {
        var parts = PartsOf(value);
        // One string, or several separated by commas, as in an environment variable.
        if (parts.Count > 0 && parts.All(part => part.IsString()))
            return TextOf(value).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return parts.All(part => part.IsArray())
            ? [.. parts.SelectMany(part => part.GetArray()).Select(TextOf)]
            : throw new FormatException();
    }

    /// <summary>Akka.NET's parser keeps the blanks between a value and what follows it as a part of their own.</summary>
    private static List<IHoconElement> PartsOf(HoconValue value) =>
        value.Values is [.., var _, var last] && last.IsString() && string.IsNullOrWhiteSpace(last.GetString())
            ? value.Values[..^1]
            : value.Values;

    /// <summary>Rejects control characters, which come from a stray line break or a Windows path such as "data\temp".</summary>
    private string Printable(string path, string text)
    {
        if (text.Any(char.IsControl) && AreGood(path))
            Mistake(
                path,
                $"has the control character U+{(int)text.First(char.IsControl):X4}, such as a tab or a line break. "
                + @"Remove it. In quotes, write a backslash as \\");
        return text;
    }

    /// <summary>Reads a value. Returns the nearest bound if it is out of range, or the minimum if it cannot be read.</summary>
    private T InRange<T>(string path, string kind, Func<HoconValue, T> read, T min, T max) where T : IComparable<T>
    {
        if (!TryRead(path, kind, read, out var value)) return min;
        if (value.CompareTo(min) >= 0 && value.CompareTo(max) <= 0) return value;
        Mistake(path, $"{value} is out of range. It must be from {min} to {max}");
        return value.CompareTo(min) < 0 ? min : max;
    }

    private bool TryRead<T>(string path, string kind, Func<HoconValue, T> read, [MaybeNullWhen(false)] out T result)
    {
        _read.Add(path);
        result = default;
        if (config.GetValue(path) is not { } value)
        {
            Mistake(path, "is not set, and has no default");
            return false;
        }
        try
        {
            result = read(value);
            return true;
        }
        // Akka.NET throws any of these for a value of the wrong type.
        catch (Exception problem)
            when (problem is FormatException or ConfigurationException or OverflowException or ArgumentException
                or NotSupportedException)
        {
            Mistake(path, $"cannot be read: {(value.GetString() is { } text ? $"'{text}'" : "the value")} is not {kind}");
            return false;
        }
    }
}
