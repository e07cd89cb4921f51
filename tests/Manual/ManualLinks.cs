using System.Text.RegularExpressions;

namespace KvStore.Manual;

/// <summary>Checks the links of a copy of the manual that is outside the repository.</summary>
internal static partial class ManualLinks
{
    /// <summary>Fails unless every relative link of every page leads to a file or folder of the copy.</summary>
    public static void AssertNoneIsBroken(string folder)
    {
        var links = (
            from page in Directory.EnumerateFiles(folder, "*.md", SearchOption.AllDirectories)
            from Match link in Link().Matches(Code().Replace(File.ReadAllText(page), ""))
            let target = Path.GetFullPath(link.Groups[1].Value, Path.GetDirectoryName(page)!)
            select (Page: Path.GetRelativePath(folder, page), Target: target)).ToList();

        Assert.Contains(Path.Combine(folder, "CHANGELOG.md"), links.Select(link => link.Target));
        Assert.All(links, link => Assert.True(Path.Exists(link.Target), $"{link.Page} links to the missing {link.Target}"));
        Assert.True(File.Exists(Path.Combine(folder, "LICENSE")));
    }

    [GeneratedRegex(@"\]\(([^)#:\s]+)[)#]")]
    private static partial Regex Link();

    [GeneratedRegex("```.*?```|`[^`\n]*`", RegexOptions.Singleline)]
    private static partial Regex Code();
}
