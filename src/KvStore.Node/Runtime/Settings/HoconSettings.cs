using System.Text;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace KvStore.Node.Settings;

/// <summary>The settings of a HOCON file and its includes, filled in by <see cref="HoconReader"/>.</summary>
/// <param name="variable">Looks up an environment variable, for a reference that matches no setting.</param>
/// <param name="before">The previous pass, because a reference resolves to the last assignment, even a later one. Null in the
/// first pass, which sees only earlier assignments.</param>
internal sealed class HoconSettings(Func<string, string?> variable, HoconSettings? before = null)
{
    /// <summary>
    /// The maximum expansion of one reference and of all references, in characters. Circular references grow with each pass, and
    /// a chain in which each line repeats the previous one twice grows exponentially.
    /// </summary>
    private const int LongestReferred = 1 << 20, MaxReferred = 1 << 24;

    /// <summary>
    /// The maximum characters in a file and its includes. Each file counts as a minimum size, because every line may be an
    /// include.
    /// </summary>
    private const int LongestText = 1 << 20, ShortestText = 1 << 10;

    private readonly List<(string[] Path, string? Meant, Func<string, FormatException> Error)> _references = [];
    private FormatException? _unanswered;
    private int _text;
    private long _referred;

    public HoconObject Root { get; } = new();

    /// <summary>Every assignment, in order. The last one for a path takes effect.</summary>
    public List<SettingLine> Lines { get; } = [];

    /// <summary>Counts another text toward the size limit. Returns false if the limit is exceeded.</summary>
    public bool TryAdd(string text) =>
        text.Length <= LongestText && (_text += Math.Max(text.Length, ShortestText)) <= LongestText + ShortestText;

    public Config ToConfig() => new(new HoconRoot(new HoconValue([Root], adoptedFromFallback: false)));

    /// <summary>
    /// Resolves <c>${PATH}</c> to a setting or an environment variable, or returns null. In an included file, the path is first
    /// tried relative to the including section.
    /// </summary>
    /// <param name="section">The section in which the reference's file is included.</param>
    /// <param name="path">The reference's path.</param>
    /// <param name="key">The key being set, which may refer to its own earlier value.</param>
    /// <param name="isOptional">Whether the reference may be undefined.</param>
    /// <param name="error">Creates an error at the reference's location.</param>
    public HoconValue? Refer(string[] section, string[] path, string[] key, bool isOptional, Func<string, FormatException> error)
    {
        string[][] places = section.Length > 0 ? [[.. section, .. path], path] : [path];
        foreach (var place in places)
        {
            var isOfItself = key.AsSpan().StartsWith(place) || place.AsSpan().StartsWith(key);
            var value = isOfItself || before is null ? Find(place) : before.Find(place);
            if (!TryMean(value, out var meant))
                throw error($"${{{string.Join('.', path)}}} refers to itself through others, or is too long");
            if (!isOfItself) _references.Add((place, meant, error));
            if (value is not null) return Copy(value);
        }
        if (variable(string.Join('.', path)) is { } text) return TextOf(text);
        if (!isOptional) _unanswered ??= error($"${{{string.Join('.', path)}}} is neither a setting nor an environment variable");
        return null;
    }

    /// <summary>
    /// Returns an error for the first reference whose resolved value differs from the final one, or null if all are stable.
    /// </summary>
    /// <exception cref="FormatException">All references are stable, but one is undefined.</exception>
    public FormatException? Doubt()
    {
        _referred = 0;
        foreach (var (path, meant, error) in _references)
            if (!TryMean(Find(path), out var now) || now != meant)
                return error($"${{{string.Join('.', path)}}} refers to itself through others");
        return _unanswered is null ? null : throw _unanswered;
    }

    public static HoconValue TextOf(string text) => new([new HoconLiteral { Value = text }], adoptedFromFallback: false);

    /// <summary>
    /// Renders a value unambiguously, for comparison. Returns false if the result is too large. Akka.NET's own rendering indents
    /// each level, so its size is quadratic in the depth.
    /// </summary>
    private bool TryMean(HoconValue? value, out string? meant)
    {
        meant = null;
        if (value is null) return true;
        var text = new StringBuilder();
        var isBounded = TrySay(value, depth: 0, text, Math.Min(LongestReferred, MaxReferred - _referred));
        _referred += text.Length;
        if (isBounded) meant = text.ToString();
        return isBounded;
    }

    private static bool TrySay(HoconValue value, int depth, StringBuilder text, long most)
    {
        if (depth > HoconReader.MaxDepth) return false;
        foreach (var element in value.Values)
        {
            if (element is HoconLiteral literal)
            {
                if (text.Length + (literal.Value?.Length ?? 0) > most) return false;
                Say('"', literal.Value, text);
            }
            else if (element is HoconArray list)
            {
                text.Append('[');
                foreach (var item in list)
                    if (!TrySay(item, depth + 1, text, most)) return false;
                text.Append(']');
            }
            else if (element is HoconObject section)
            {
                text.Append('{');
                foreach (var (key, item) in section.Items)
                {
                    Say('=', key, text);
                    if (!TrySay(item, depth + 1, text, most)) return false;
                }
                text.Append('}');
            }
            if (text.Length > most) return false;
        }
        return true;
    }

    /// <summary>Appends a string with a length prefix, so that adjacent strings are unambiguous.</summary>
    private static void Say(char kind, string? token, StringBuilder text) =>
        text.Append(token?.Length ?? -1).Append(kind).Append(token);

    private HoconValue? Find(string[] path)
    {
        var value = new HoconValue([Root], adoptedFromFallback: false);
        foreach (var key in path)
        {
            if (!value.IsObject() || value.GetChildObject(key) is not { } child) return null;
            value = child;
        }
        return value;
    }

    /// <summary>Copies a value, so that later additions to one copy do not affect the other.</summary>
    private static HoconValue Copy(HoconValue value)
    {
        if (value.Values is [HoconArray list]) return HoconReader.ListOf(list);
        if (value.GetObject() is not { } section) return new HoconValue([.. value.Values], adoptedFromFallback: false);
        var copy = new HoconObject();
        foreach (var (key, item) in section.Items) copy.Items[key] = Copy(item);
        return new HoconValue([copy], adoptedFromFallback: false);
    }
}

/// <summary>The location of an assignment.</summary>
internal readonly record struct SettingLine(string Path, string File, int Line);
