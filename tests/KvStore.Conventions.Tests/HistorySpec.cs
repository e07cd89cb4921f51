using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>The manual and the readmes describe the current release. Only a few pages name the earlier ones.</summary>
public sealed partial class HistorySpec
{
    private const string Changelog = "CHANGELOG.md";

    /// <summary>The last two state the promises of compatibility, and describe their fixtures.</summary>
    private static readonly string[] PagesOnHistory =
    [
        Changelog, "docs/operations/upgrade.md", "docs/internals/formats/old-formats.md", "CONTRIBUTING.md",
        "tests/Releases/README.md",
    ];

    [Fact]
    public void No_other_page_names_an_earlier_release()
    {
        var earlier = ReleaseHeading().Matches(Repository.Text(Changelog)).Skip(1).Select(heading => heading.Groups[1].Value);
        var releases = earlier.ToHashSet();

        Assert.Contains("0.1.0", releases);
        AssertNoMatch(ReleaseNumber(), match => releases.Contains(match.Value));
    }

    [Fact]
    public void No_other_page_names_a_cluster_version_that_nodes_do_not_serve() => AssertNoMatch(OldClusterVersion(), _ => true);

    [Theory]
    [InlineData("From cluster\nversion 5, the ring", true)]
    [InlineData("at [cluster version](cluster-versions.md) 1", true)]
    [InlineData("Below version 4, counts", true)]
    [InlineData("from cluster version 6", false)]
    [InlineData("A table has version 2", false)]
    [InlineData("from version 1.2 of TLS", false)]
    public void A_cluster_version_is_told_from_other_versions(string text, bool isOld) =>
        Assert.Equal(isOld, OldClusterVersion().IsMatch(text));

    private static void AssertNoMatch(Regex pattern, Func<Match, bool> isHistory)
    {
        var findings =
            from file in Repository.Files.Except(PagesOnHistory)
            where file.EndsWith(".md", StringComparison.Ordinal)
            let text = Repository.Text(file)
            from match in pattern.Matches(text)
            where isHistory(match)
            select $"{file}:{text.AsSpan(0, match.Index).Count('\n') + 1}: {match.Value}";
        Repository.AssertNone(findings, "Describe the current release, and move the rest to upgrade.md or old-formats.md:");
    }

    [GeneratedRegex(@"^## (\d+\.\d+\.\d+)", RegexOptions.Multiline)]
    private static partial Regex ReleaseHeading();

    [GeneratedRegex(@"(?<![\d.])\d+\.\d+\.\d+(?!\.?\d)")]
    private static partial Regex ReleaseNumber();

    [GeneratedRegex(
        @"\b(cluster|from|below|before|until|at|above)\s+versions?(\]\([^)]*\))?\s+[1-5]\b(?!\.\d)", RegexOptions.IgnoreCase)]
    private static partial Regex OldClusterVersion();
}
