using System.Text.RegularExpressions;

namespace KvStore.Conventions.Tests;

/// <summary>The serving code knows one cluster version (docs/internals/cluster-versions.md).</summary>
public sealed partial class ClusterVersionUseSpec
{
    private static readonly string[] Exempt = ["src/KvStore.Upgrade/", "src/KvStore.Core/Cluster/RollingUpgrade/"];

    [Fact]
    public void Only_the_conversion_and_the_rolling_upgrade_compare_with_a_particular_version() => Repository.AssertNone(
        from file in Repository.FilesUnder("src", ".cs")
        where !Exempt.Any(folder => file.StartsWith(folder, StringComparison.Ordinal))
        from line in Repository.Lines(file)
        where Compares(line)
        select $"{file}: {line.Trim()}",
        "Add a predicate to the folder RollingUpgrade, or refuse with ClusterVersion.IsServed:");

    [Theory]
    [InlineData("if (ring.Level < ClusterVersion.V7) return;", true)]
    [InlineData("ring is { Level: >= ClusterVersion.V6 }", true)]
    [InlineData("ClusterVersion.Previous == version", true)]
    [InlineData("ring.Level is ClusterVersion.V6", true)]
    [InlineData("clusterVersion >= 6", true)]
    [InlineData("Ring.Level < 7", true)]
    [InlineData("ring.Level > ClusterVersion.Highest", false)]
    [InlineData("int Level => ClusterVersion.First;", false)]
    [InlineData("// ring.Level < ClusterVersion.V7", false)]
    public void A_comparison_is_found_however_it_is_written(string line, bool isFound) => Assert.Equal(isFound, Compares(line));

    private static bool Compares(string line) => Comparison().IsMatch(line.Split("//")[0]);

    [GeneratedRegex(
        """
        (\s([<>]=?|[=!]=|is|not|or|case)|:\s[<>]=?)\s([\w.]+\.)?ClusterVersion\.(?!Lowest|Highest|Most)\w+\b(?![.(])
        | ClusterVersion\.(?!Lowest|Highest|Most)\w+\s([<>]=?|[=!]=)\s
        | ([rR]ing\.Level|[cC]lusterVersion)\s([<>]=?|[=!]=|is)\s[1-9]
        """,
        RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Comparison();
}
