using System.Text;
using System.Text.RegularExpressions;
using Akka.Configuration.Hocon;

namespace KvStore.Node.Settings;

/// <summary>
/// Parses HOCON into Akka.NET's configuration objects. Akka.NET's own parser mishandles typos: it ignores everything after an
/// extra brace, exhausts memory on a missing bracket, and ends the process at <c>${?NAME}</c>. This parser follows the HOCON
/// specification or reports an error with its location.
/// <para>One reader per text. URL and classpath includes are not supported.</para>
/// <para>Invariant: a text's length, nesting depth and substitution size are bounded (docs/reference/limits.md).</para>
/// </summary>
internal sealed partial class HoconReader
{
    /// <summary>
    /// The maximum nesting of sections and lists, and of keys in a path. Settings are processed recursively, so this protects the
    /// stack.
    /// </summary>
    public const int MaxDepth = 100;

    /// <summary>The maximum length of a full path, in characters.</summary>
    private const int LongestPath = 1000;

    private const int MaxIncludes = 20;
    private const int MaxReadings = 20;

    private readonly HoconCursor _at;
    private readonly HoconSettings _settings;
    private readonly string? _file;
    private readonly string[] _section;
    private readonly int _includes;
    private int _depth;

    private HoconReader(HoconSettings settings, string text, string? file, string[] section, int includes)
    {
        _settings = settings;
        _at = new HoconCursor(text, Path.GetFileName(file));
        _file = file;
        _section = section;
        _includes = includes;
        if (!settings.TryAdd(text))
            throw _at.Error("the settings are too long: a file can have a million characters, with all that it includes");
    }

    /// <exception cref="FormatException">The file is not valid HOCON. The message begins with the location.</exception>
    /// <exception cref="IOException">The file, or one that it includes, cannot be read.</exception>
    public static HoconSettings ReadFile(string file, Func<string, string?> variable) =>
        Read(variable, settings => new HoconReader(settings, SettingsText.ReadFile(file), file, [], includes: 0));

    /// <summary>Parses settings that are not from a file.</summary>
    /// <exception cref="FormatException">The text is not valid HOCON.</exception>
    public static HoconSettings ReadText(string text) =>
        Read(_ => null, settings => new HoconReader(settings, text, file: null, [], includes: 0));

    /// <summary>
    /// Parses repeatedly until forward references are stable. Each pass resolves them against the previous pass.
    /// </summary>
    private static HoconSettings Read(Func<string, string?> variable, Func<HoconSettings, HoconReader> newReader)
    {
        HoconSettings? before = null;
        for (var readings = 1; ; readings++)
        {
            var settings = new HoconSettings(variable, before);
            newReader(settings).ReadAll(settings.Root);
            if (settings.Doubt() is not { } doubt) return settings;
            if (readings == MaxReadings) throw doubt;
            before = settings;
        }
    }

    private void ReadAll(HoconObject root)
    {
        _at.SkipLines();
        var line = _at.Line;
        var isBraced = _at.Take("{");
        ReadFields(root, _section, isBraced ? line : null, isListed: true);
        _at.SkipLines();
        if (!_at.AtEnd) throw _at.Error($"'{_at.Current}' comes after the end: the '{{' of line {line} is closed already");
    }

    /// <summary>Reads fields up to the closing brace, or to the end of the text if no brace was opened.</summary>
    private void ReadFields(HoconObject into, string[] path, int? opened, bool isListed)
    {
        if (++_depth > MaxDepth) throw _at.Error($"there are more than {MaxDepth} nested sections");
        _at.SkipLines();
        while (opened is null ? !_at.AtEnd : !_at.Take("}"))
        {
            if (_at.Current == '}') throw _at.Error("there is an extra '}'");
            if (_at.AtEnd) throw _at.Error("this '{' is never closed: a '}' is missing", opened);
            if (!TryInclude(into, path)) ReadField(into, path, isListed);
            ReadSeparator("}");
        }
        _depth--;
    }

    private void ReadField(HoconObject into, string[] path, bool isListed)
    {
        var line = _at.Line;
        var keys = ReadPath();
        string[] whole = [.. path, .. keys];
        if (whole.Length > MaxDepth) throw _at.Error($"there are more than {MaxDepth} nested sections");
        if (whole.Sum(key => key.Length + 1) > LongestPath) throw _at.Error($"a path has more than {LongestPath} characters");
        if (isListed) _settings.Lines.Add(new SettingLine(string.Join('.', whole), _file ?? "", line));
        foreach (var key in keys[..^1]) into = SectionAt(into, key);
        var isMore = _at.Take("+=");
        if (!isMore && !_at.Take("=") && !_at.Take(":") && _at.Current != '{')
            throw _at.Error($"'{string.Join('.', keys)}' has no value: '=' or '{{' is missing", line);
        _at.TakeBlanks();
        if (_at.Current == '{' && !isMore) ReadSections(SectionAt(into, keys[^1]), whole, isListed);
        else if (ReadValue(whole) is { } value) Set(into, keys[^1], value, isMore);
    }

    private void Set(HoconObject into, string key, HoconValue value, bool isMore)
    {
        var before = isMore ? into.GetKey(key) : null;
        if (before is not null && !IsList(before)) throw _at.Error($"'{key}' is not a list, so nothing can be added with +=");
        if (before?.Values is [HoconArray list]) list.Add(value);
        else if (isMore) into.Items[key] = ListOf([value]);
        else if (value.GetObject() is { } section) SectionAt(into, key).Merge(section);
        else into.Items[key] = value;
    }

    /// <summary>Reads one or more adjacent sections, and merges them.</summary>
    private void ReadSections(HoconObject into, string[] path, bool isListed)
    {
        while (_at.Current == '{')
        {
            var line = _at.Line;
            _at.Take();
            ReadFields(into, path, line, isListed);
            _at.TakeBlanks();
        }
    }

    private static HoconObject SectionAt(HoconObject into, string key)
    {
        var value = into.GetOrCreateKey(key);
        if (!value.IsObject()) value.NewValue(new HoconObject());
        return value.GetObject();
    }

    /// <summary>
    /// Reads the comma or line break between fields or list items. As in Akka.NET, it is optional after a section.
    /// </summary>
    private void ReadSeparator(string closing)
    {
        var isNewLine = _at.SkipLines();
        if (_at.Take(",")) _at.SkipLines();
        else if (!isNewLine && !_at.Sees(closing) && !_at.IsPast('}'))
            throw _at.Error($"'{_at.Current}' comes after the end of the value. Put text with such a character in \"quotes\"");
    }

    private string[] ReadPath()
    {
        var keys = new List<string>();
        do
        {
            _at.TakeBlanks();
            var key = new StringBuilder();
            var isQuoted = false;
            for (var blanks = ""; !_at.AtLineEnd; blanks = _at.TakeBlanks())
            {
                if (_at.Current != '"' && (_at.AtReserved || _at.Current == '.' || _at.Sees("+="))) break;
                isQuoted |= _at.Current == '"';
                key.Append(blanks).Append(_at.Current == '"' ? _at.TakeQuoted() : _at.TakeUnquoted(isKey: true));
            }
            if (key.Length == 0 && !isQuoted)
                throw _at.Error(_at.AtLineEnd ? "a key is missing" : $"'{_at.Current}' cannot begin a key");
            keys.Add(key.ToString());
        }
        while (_at.Take("."));
        return [.. keys];
    }

    /// <summary>Reads a value. Returns null if it consists only of undefined <c>${?NAME}</c> references.</summary>
    private HoconValue? ReadValue(string[] key)
    {
        if (_at.Current == '\'')
            throw _at.Error("a single quote would become part of the value. Put the whole value in \"quotes\"");
        var line = _at.Line;
        var isThere = false;
        var parts = new List<HoconValue>();
        for (var blanks = ""; !_at.AtLineEnd && _at.Current is not (',' or '}' or ']'); blanks = _at.TakeBlanks())
        {
            isThere = true;
            if (ReadPart(key) is not { } part) continue;
            if (parts.Count > 0 && blanks.Length > 0) parts.Add(HoconSettings.TextOf(blanks));
            parts.Add(part);
        }
        if (!isThere) throw _at.Error("a value is missing. Write \"\" for an empty text, [] for an empty list", line);
        return parts.Count > 1 ? Join(parts, line) : parts.FirstOrDefault();
    }

    private HoconValue? ReadPart(string[] key)
    {
        switch (_at.Current)
        {
            case '{':
                var section = new HoconObject();
                ReadSections(section, key, isListed: false);
                return ValueOf(section);
            case '[':
                return ReadList(key);
            case '"':
                return HoconSettings.TextOf(_at.TakeQuoted());
            case '$':
                return ReadReference(key);
            case '“' or '”' or '„' or '‘':
                throw _at.Error($"{_at.Current} is a typographic quote. Use \"");
        }
        if (_at.AtReserved)
            throw _at.Error($"'{_at.Current}' is not allowed in a text without quotes. Put the whole value in \"quotes\"");
        var text = _at.TakeUnquoted(isKey: false);
        if (_at.AtAmbiguousComment)
            throw _at.Error(
                "'#' or '//' begins a comment, and would cut this value short. Put the whole value in \"quotes\", "
                + "or a space before the comment");
        return text == "null" ? new HoconValue() : HoconSettings.TextOf(text);
    }

    /// <summary>Concatenates adjacent strings or lists, or merges adjacent sections.</summary>
    private HoconValue Join(List<HoconValue> parts, int line)
    {
        if (parts.All(part => part.IsString())) return HoconSettings.TextOf(string.Concat(parts.Select(SettingsReader.TextOf)));
        var solid = parts.Where(part => !part.IsString() || !string.IsNullOrWhiteSpace(SettingsReader.TextOf(part))).ToList();
        if (solid.All(IsList)) return ListOf(solid.SelectMany(part => part.GetArray()));
        if (!solid.All(part => part.IsObject()))
            throw _at.Error("texts, lists and sections cannot be joined into one value", line);
        var whole = new HoconObject();
        foreach (var part in solid) whole.Merge(part.GetObject());
        return ValueOf(whole);
    }

    private HoconValue ReadList(string[] key)
    {
        var line = _at.Line;
        if (++_depth > MaxDepth) throw _at.Error($"there are more than {MaxDepth} nested lists");
        var items = new List<HoconValue>();
        _at.Take();
        _at.SkipLines();
        while (!_at.Take("]"))
        {
            if (_at.AtEnd) throw _at.Error("this '[' is never closed: a ']' is missing", line);
            if (ReadValue(key) is { } item) items.Add(item);
            ReadSeparator("]");
        }
        _depth--;
        return ListOf(items);
    }

    private HoconValue? ReadReference(string[] key)
    {
        var line = _at.Line;
        if (!_at.Take("${")) throw _at.Error("'$' is not allowed in a text without quotes. Put the whole value in \"quotes\"");
        var isOptional = _at.Take("?");
        var path = ReadPath();
        if (!_at.Take("}")) throw _at.Error("this '${' is never closed: a '}' is missing", line);
        return _settings.Refer(_section, path, key, isOptional, problem => _at.Error(problem, line));
    }

    /// <summary>
    /// Reads an include, whose path is relative to this file. <c>file(...)</c> and <c>required(...)</c> are accepted and have no
    /// effect.
    /// </summary>
    private bool TryInclude(HoconObject into, string[] path)
    {
        if (_at.TakeMatch(Include()) is not { } include) return false;
        var line = _at.Line;
        var name = _at.TakeQuoted();
        for (var i = include.Count(c => c == '('); i > 0; i--)
            if (!_at.Take(")"))
                throw _at.Error("a ')' is missing after the name of the file");
        if (_file is null) throw _at.Error("include works only in files");
        if (_includes >= MaxIncludes) throw _at.Error($"files include each other more than {MaxIncludes} deep", line);
        var file = Path.Combine(Path.GetDirectoryName(_file)!, name);
        if (!File.Exists(file)) throw _at.Error($"there is no file {file}", line);
        new HoconReader(_settings, SettingsText.ReadFile(file), file, path, _includes + 1).ReadAll(into);
        return true;
    }

    private static bool IsList(HoconValue value) => value.Values is [HoconArray];

    internal static HoconValue ListOf(IEnumerable<HoconValue> items)
    {
        var list = new HoconArray();
        list.AddRange(items);
        return ValueOf(list);
    }

    private static HoconValue ValueOf(IHoconElement element) => new([element], adoptedFromFallback: false);

    [GeneratedRegex(@"\Ginclude\s+(required\()?(file\()?(?="")")]
    private static partial Regex Include();
}
