using System.Text.RegularExpressions;

namespace KvStore.Tidy;

/// <summary>Dependencies point one way. The table is the architecture; ARCHITECTURE.md draws it.</summary>
public sealed partial class LayeringSpec
{
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["KvStore.Storage"] = [],
        ["KvStore.Core"] = [],
        ["KvStore.Commands"] = ["KvStore.Core"],
        ["KvStore.Tables"] = ["KvStore.Core"],
        ["KvStore.Data"] = ["KvStore.Core", "KvStore.Storage"],
        ["KvStore.Wire"] = ["KvStore.Core"],
        ["KvStore.Transport"] = [],
        ["KvStore.Node"] =
        [
            "KvStore.Client", "KvStore.Commands", "KvStore.Core", "KvStore.Storage", "KvStore.Data", "KvStore.Tables",
            "KvStore.Transport", "KvStore.Wire",
        ],
        ["KvStore.Client"] = ["KvStore.Commands", "KvStore.Transport", "KvStore.Wire"],
        ["KvStore.DynamoDb"] = ["KvStore.Node", "KvStore.Tables"],
        ["KvStore.Listeners"] = ["KvStore.Commands", "KvStore.DynamoDb", "KvStore.Node"],
        ["KvStore.Server"] = ["KvStore.Listeners"],
        ["KvStore.Persistence"] = ["KvStore.Client"],
        ["KvStore.Coordination"] = ["KvStore.Client"],
        ["KvStore.Hosting"] = ["KvStore.Coordination", "KvStore.Listeners", "KvStore.Persistence"],
        ["KvStore.Testing"] = ["KvStore.Node"],
        ["KvStore.Cli"] = ["KvStore.Client", "KvStore.Commands", "KvStore.Storage", "KvStore.Data", "KvStore.Tables"],
        ["KvStore.Console"] = [],
    };

    [Fact]
    public void A_project_references_only_what_its_layer_allows()
    {
        var findings =
            from file in Repository.FilesUnder("src", ".csproj")
            let project = Path.GetFileNameWithoutExtension(file)
            from Match reference in ProjectReference().Matches(Repository.Text(file))
            let target = Path.GetFileNameWithoutExtension(reference.Groups[1].Value)
            where !Allowed.TryGetValue(project, out var allowed) || !allowed.Contains(target)
            select $"{file} references {target}";
        Repository.AssertNone(findings, "Dependencies point one way (ARCHITECTURE.md):");
    }

    [Fact]
    public void Every_project_under_src_is_in_the_layering_table() =>
        Repository.AssertNone(
            Repository.FilesUnder("src", ".csproj").Select(f => Path.GetFileNameWithoutExtension(f)!)
                .Where(p => !Allowed.ContainsKey(p)),
            "A new project needs a row in LayeringSpec and in ARCHITECTURE.md:");

    [Fact]
    public void Storage_and_the_pure_projects_depend_only_on_the_BCL_codecs_and_hashes() =>
        Repository.AssertNone(
            from project in (string[])["KvStore.Storage", "KvStore.Core", "KvStore.Commands", "KvStore.Tables"]
            from line in Repository.Text($"src/{project}/{project}.csproj").Split('\n')
            where line.Contains("PackageReference", StringComparison.Ordinal)
                || line.Contains("FrameworkReference", StringComparison.Ordinal)
            where project != "KvStore.Storage" || line.Split('"') is not [_, "K4os.Compression.LZ4" or "ZstdSharp.Port", _]
            where project != "KvStore.Core" || line.Split('"') is not [_, "System.IO.Hashing", _]
            select $"{project}: {line.Trim()}",
            "These use no packages, except for the engine's codecs and Core's hash:");

    [Fact]
    public void Nothing_in_src_references_tests() =>
        Repository.AssertNone(
            Repository.FilesUnder("src", ".csproj").Where(f => Repository.Text(f).Contains("tests/", StringComparison.Ordinal)),
            "src never depends on tests:");

    [Fact]
    public void Every_project_is_in_the_solution()
    {
        var solution = Repository.Text("KvStore.sln").Replace('\\', '/');
        Repository.AssertNone(
            Repository.Files
                .Where(f => f.EndsWith(".csproj", StringComparison.Ordinal) && !f.StartsWith("eng/", StringComparison.Ordinal))
                .Where(f => !solution.Contains(f, StringComparison.Ordinal)),
            "Not in KvStore.sln:");
    }

    [Fact]
    public void No_namespace_of_ours_hides_an_Akka_type_that_we_use()
    {
        string[] taken = ["Cluster", "Address", "Status", "Props", "Config", "Deploy", "Serialization", "Logging", "Terminated"];
        var findings =
            from file in Repository.FilesUnder("src", ".cs").Concat(Repository.FilesUnder("tests", ".cs"))
            from Match match in OurNamespace().Matches(Repository.Text(file))
            where match.Groups[1].Value.Split('.').Any(taken.Contains)
            select $"{file}: {match.Value}";
        Repository.AssertNone(findings, "Inside KvStore.* such a namespace would be found before the Akka type:");
    }

    [GeneratedRegex("""<ProjectReference\s+Include="([^"]+)"(?![^>]*ReferenceOutputAssembly="false")""")]
    private static partial Regex ProjectReference();

    [GeneratedRegex(@"^namespace KvStore\.([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex OurNamespace();
}
