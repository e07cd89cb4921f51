using System.Text.RegularExpressions;

namespace KvStore.Manual;

/// <summary>The pages of a checkout that address users: the readmes, and the manual without its internals.</summary>
internal sealed partial class UserPages(string checkout)
{
    /// <summary>The path of each page, relative to the checkout.</summary>
    public IEnumerable<string> Paths =>
        Directory.EnumerateFiles(Path.Combine(checkout, "docs"), "*.md", SearchOption.AllDirectories)
            .Concat(Directory.EnumerateFiles(Path.Combine(checkout, "src"), "*.md", SearchOption.AllDirectories))
            .Select(path => Path.GetRelativePath(checkout, path).Replace('\\', '/'))
            .Where(path => !path.StartsWith("docs/internals/", StringComparison.Ordinal))
            .Append("README.md");

    public IReadOnlyList<string> CSharpBlocksOf(string page) =>
        [.. Fence().Matches(TextOf(page)).Where(block => block.Groups["language"].Value == "csharp")
            .Select(block => block.Groups["code"].Value)];

    /// <summary>Returns the code that a page quotes in its sentences and tables.</summary>
    public IEnumerable<string> InlineCodeOf(string page) =>
        InlineCode().Matches(Fence().Replace(TextOf(page), "")).Select(code => code.Value);

    private string TextOf(string page) => File.ReadAllText(Path.Combine(checkout, page));

    [GeneratedRegex("^ *```(?<language>[a-z]*)\n(?<code>.*?)^ *```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Fence();

    [GeneratedRegex("`[^`\n]+`")]
    private static partial Regex InlineCode();
}
