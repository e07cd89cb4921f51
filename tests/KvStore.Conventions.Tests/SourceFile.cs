using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>
/// The types that a C# file declares, and the names that it uses. They are read from its text, because an assembly keeps no
/// references to constants.
/// </summary>
internal sealed partial class SourceFile
{
    private readonly string _code;

    public SourceFile(string path, string text)
    {
        _code = CommentOrLiteral().Replace(text, found => found.Value[0] == '$' ? string.Join(' ', HolesOf(found.Value)) : " ");
        Path = path;
        Folders = path.Split('/')[2..^1];
        Namespace = NamespaceLine().Match(_code).Groups[1].Value;
    }

    public string Path { get; }

    /// <summary>The folders between the project and the file.</summary>
    public string[] Folders { get; }

    public string Namespace { get; }

    public bool HasPublicType => _code.Contains("\npublic ", StringComparison.Ordinal);

    public IEnumerable<string> Types => TopLevelType().Matches(_code).Select(type => type.Groups[1].Value);

    /// <summary>Each name that may be a type's, with the dotted names that precede it.</summary>
    public IEnumerable<(string Qualifier, string Name)> Names =>
        DottedName().Matches(_code).Select(name => name.Value).Distinct().Select(name => name.Split('.'))
            .SelectMany(parts => parts.Select((part, index) => (string.Join('.', parts, 0, index), part))).Distinct();

    public static List<SourceFile> Of(string project) =>
        [.. Repository.FilesUnder($"src/{project}", ".cs").Select(path => new SourceFile(path, Repository.Text(path)))];

    /// <summary>Whether a name with this qualifier, which may be empty, is looked up in the target namespace.</summary>
    public bool Reaches(string target, string qualifier) => qualifier.Length > 0
        ? $".{target}".EndsWith($".{qualifier}", StringComparison.Ordinal)
        : $"{Namespace}.".StartsWith($"{target}.", StringComparison.Ordinal)
            || _code.Contains($"using {target};", StringComparison.Ordinal);

    private static IEnumerable<string> HolesOf(string literal) => Hole().Matches(literal).Select(hole => hole.Value);

    [GeneratedRegex(@"//.*|'(?:\\.|[^'\\])'|\$*""{3}[\s\S]*?""{3}|\$?""(?:\\.|[^""\\\n])*""")]
    private static partial Regex CommentOrLiteral();

    [GeneratedRegex(@"\{[^}]*")]
    private static partial Regex Hole();

    [GeneratedRegex(@"^namespace ([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex NamespaceLine();

    [GeneratedRegex(@"^(?:[a-z]+ )+(?:class|struct|record|interface|enum|delegate \S+) ([A-Z]\w*)", RegexOptions.Multiline)]
    private static partial Regex TopLevelType();

    [GeneratedRegex(@"\b(?<![^.]\.)[A-Z]\w*(?:\.\w+)*")]
    private static partial Regex DottedName();
}
