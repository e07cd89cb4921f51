using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>The workflows run the release tests part by part, so a test or a part that is not listed would never run.</summary>
public sealed partial class ReleasePartsSpec
{
    private const string Selection = "source eng/test-selection.sh";

    [Fact]
    public void Every_end_to_end_spec_belongs_to_one_part()
    {
        var parts = PartsIn("end_to_end_parts");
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
        var workflow = Repository.Text(".github/workflows/release-tests.yml");
        var selfContained = PartsIn("self_contained_parts");

        Assert.Contains($"part: [{string.Join(", ", selfContained)}]", workflow, StringComparison.Ordinal);
        Assert.All(
            PartsIn("all_parts").Except(selfContained),
            part => Assert.Contains($"./kv test --release {part}\n", workflow, StringComparison.Ordinal));
    }

    [Fact]
    public void The_container_tests_do_not_use_an_engine_or_a_cluster_that_they_merely_find()
    {
        const string found = "unset ${!KV_TEST_*}; export DOCKER_HOST=unix:///nonexistent KUBECONFIG=/nonexistent";
        var choose = $"{found}; {Selection}; refuse() {{ echo \"$1\"; exit; }}; mode=release only=() name=";

        var all = Bash.Run(Repository.Root, $"{choose} parts=(); choose_projects; echo ${{chosen[@]}}; echo $left_out").Output;
        var named = Bash.Run(Repository.Root, $"{choose} parts=(containers); choose_projects").Output;

        Assert.Contains("KvStore.Packages.Tests planted-bugs\nnot run: the part containers", all, StringComparison.Ordinal);
        Assert.StartsWith("the part containers needs the variables KV_TEST_DOCKER_HOST", named, StringComparison.Ordinal);
    }

    private static string[] PartsIn(string list) =>
        Bash.Run(Repository.Root, $"{Selection}; echo ${{{list}[@]}}").Output.Trim().Split(' ');

    [GeneratedRegex(@"^    \[(Fact|Theory)", RegexOptions.Multiline)]
    private static partial Regex PublicTest();

    [GeneratedRegex(@"^\[Trait\(""Part"", ""(.*)""\)\]", RegexOptions.Multiline)]
    private static partial Regex PartOfClass();
}
