using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>Checks the lists in tests/PlantedBugs against the source, so that a stale patch shows before a release run.</summary>
public sealed partial class PlantedBugListSpec
{
    private static readonly IReadOnlyList<Match> Bugs = Bug().Matches(
        string.Join('\n', Repository.FilesUnder("tests/PlantedBugs", ".txt").Select(Repository.Text)));

    /// <summary>Applies the patches in order, as eng/plant-bugs does.</summary>
    [Fact]
    public void Each_patch_matches_the_source_exactly_once()
    {
        var sources = new Dictionary<string, string>();
        var stale = new List<string>();
        foreach (var bug in Bugs)
        {
            var name = bug.Groups["name"].Value;
            var file = "";
            Assert.True(Patch().IsMatch(bug.Value), $"{name} has no patch.");
            foreach (Match patch in Patch().Matches(bug.Value))
            {
                if (patch.Groups["file"].Success) file = $"src/KvStore.{patch.Groups["file"].Value}";
                var source = sources.GetValueOrDefault(file) ?? (Repository.Files.Contains(file) ? Repository.Text(file) : "");
                var parts = source.Split(TextOf(patch, "old"));
                if (parts.Length != 2) stale.Add($"{name}: {parts.Length - 1} matches in {file} of: {TextOf(patch, "old")}");
                sources[file] = string.Join(TextOf(patch, "new"), parts);
            }
        }
        Assert.NotEmpty(sources);
        Repository.AssertNone(stale, "Update these patches in tests/PlantedBugs, so that each matches once:");
    }

    [Fact]
    public void Each_bug_has_a_test()
    {
        var tests = string.Concat(Repository.FilesUnder("tests", ".cs").Select(Repository.Text));
        Assert.Distinct(Bugs.Select(bug => bug.Groups["name"].Value));
        Repository.AssertNone(
            from bug in Bugs
            let expected = bug.Groups["test"].Success ? $" {bug.Groups["test"]}(" : $"[InlineData(\"{bug.Groups["name"]}\""
            where !tests.Contains(expected, StringComparison.Ordinal)
            select $"{bug.Groups["name"]}: no test contains {expected}",
            "A planted bug needs a test (tests/PlantedBugs/README.md):");
    }

    private static string TextOf(Match patch, string group) =>
        string.Join('\n', patch.Groups[group].Captures.Select(line => line.Value));

    [GeneratedRegex(@"^(?<name>\w+): .*\n(fails (?<test>.*)\n)?(.+\n)*", RegexOptions.Multiline)]
    private static partial Regex Bug();

    [GeneratedRegex(@"^(in (?<file>.*)\n)?(- (?<old>.*)\n)+(\+ (?<new>.*)\n)+", RegexOptions.Multiline)]
    private static partial Regex Patch();
}
