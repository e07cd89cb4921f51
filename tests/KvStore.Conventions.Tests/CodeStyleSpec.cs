using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>
/// Checks the two rules of .editorconfig that a build could enforce. EnforceCodeStyleInBuild would run all code style analyzers
/// for them, which take a third of the analyzers' time.
/// </summary>
public sealed partial class CodeStyleSpec
{
    [Fact]
    public void Namespaces_are_file_scoped() => Repository.AssertNone(FilesWith(BlockNamespace()), "Write namespace NAME; in:");

    [Fact]
    public void Using_directives_precede_the_namespace() =>
        Repository.AssertNone(FilesWith(UsingAfterNamespace()), "Move the using directives above the namespace in:");

    private static IEnumerable<string> FilesWith(Regex pattern) =>
        Repository.Files.Where(file => file.EndsWith(".cs", StringComparison.Ordinal) && pattern.IsMatch(Repository.Text(file)));

    [GeneratedRegex(@"^namespace [\w.]+\s*\{", RegexOptions.Multiline)]
    private static partial Regex BlockNamespace();

    [GeneratedRegex(@"^namespace [\w.]+;(?>\s|//.*)*^using ", RegexOptions.Multiline)]
    private static partial Regex UsingAfterNamespace();
}
