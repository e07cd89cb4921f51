using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>The workflows run the release tests part by part, so a test or a part that is not listed would never run.</summary>
public sealed partial class ReleasePartsSpec
{
    private const string Selection = "source eng/test-selection.sh";

    [Fact]
    public void Every_end_to_end_spec_belongs_to_one_part()
    {
        var parts = Bash.Run(Repository.Root, $"{Selection}; echo ${{end_to_end_parts[@]}}").Output.Trim().Split(' ');
        Repository.AssertNone(
            from file in Repository.FilesUnder("tests/KvStore.EndToEnd.Tests", ".cs")
            let text = Repository.Text(file)
            where PublicTest().IsMatch(text)
            let named = PartOfClass().Matches(text).Select(match => match.Groups[1].Value).ToList()
            where named is not [var part] || !parts.Contains(part)
            select file,
            $"Mark the class with [Trait(\"Part\", NAME)], where NAME is one of {string.Join(", ", parts)}:");
    }

    [Fact]
    public void The_workflow_runs_every_part()
    {
        var parts = Bash.Run(Repository.Root, $"{Selection}; echo ${{all_parts[@]}}").Output.Trim().Split(' ');
        Assert.Contains(
            $"part: [{string.Join(", ", parts)}]", Repository.Text(".github/workflows/release-tests.yml"),
            StringComparison.Ordinal);
    }

    [GeneratedRegex(@"^    \[(Fact|Theory)", RegexOptions.Multiline)]
    private static partial Regex PublicTest();

    [GeneratedRegex(@"^\[Trait\(""Part"", ""(.*)""\)\]", RegexOptions.Multiline)]
    private static partial Regex PartOfClass();
}
