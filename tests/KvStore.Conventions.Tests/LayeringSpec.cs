using System.Text.RegularExpressions;

namespace KvStore.Conventions;

/// <summary>Dependencies point one way. The table is the architecture; ARCHITECTURE.md draws it.</summary>
public sealed partial class LayeringSpec
{
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["KvStore.Storage"] = [],
        ["KvStore.Core"] = [],
        ["KvStore.Redis.Commands"] = ["KvStore.Core"],
        ["KvStore.DynamoDb.Tables"] = ["KvStore.Core"],
        ["KvStore.Data"] = ["KvStore.Core", "KvStore.Storage"],
        ["KvStore.Backups"] = ["KvStore.Data", "KvStore.DynamoDb.Tables", "KvStore.Upgrade"],
        ["KvStore.Backups.S3"] = ["KvStore.Backups"],
        ["KvStore.Wire"] = ["KvStore.Core"],
        ["KvStore.Upgrade"] = ["KvStore.Data", "KvStore.Redis.Commands", "KvStore.Wire"],
        ["KvStore.Transfer"] = ["KvStore.Backups", "KvStore.Client"],
        ["KvStore.Transport"] = [],
        ["KvStore.Node"] =
        [
            "KvStore.Backups", "KvStore.Client", "KvStore.Core", "KvStore.Data", "KvStore.DynamoDb.Tables",
            "KvStore.Redis.Commands", "KvStore.Storage", "KvStore.Transport", "KvStore.Upgrade", "KvStore.Wire",
        ],
        ["KvStore.Client"] = ["KvStore.Redis.Commands", "KvStore.Transport", "KvStore.Wire"],
        ["KvStore.Http.Contracts"] = ["KvStore.Backups", "KvStore.Redis.Commands"],
        ["KvStore.Ports"] = ["KvStore.Http.Contracts", "KvStore.Node", "KvStore.Redis.Commands"],
        ["KvStore.Redis.Server"] = ["KvStore.Ports"],
        ["KvStore.DynamoDb.Server"] = ["KvStore.DynamoDb.Tables", "KvStore.Ports"],
        ["KvStore.Http"] = ["KvStore.DynamoDb.Server", "KvStore.Http.Contracts", "KvStore.Redis.Server"],
        ["KvStore.Listeners"] = ["KvStore.DynamoDb.Server", "KvStore.Http", "KvStore.Redis.Server"],
        ["KvStore.Server"] = ["KvStore.Backups.S3", "KvStore.Listeners"],
        ["KvStore.Persistence"] = ["KvStore.Client"],
        ["KvStore.Coordination"] = ["KvStore.Client"],
        ["KvStore.Client.Hosting"] = ["KvStore.Coordination", "KvStore.Persistence"],
        ["KvStore.Hosting"] = ["KvStore.Client.Hosting", "KvStore.Listeners"],
        ["KvStore.Aspire.Hosting"] = ["KvStore.Client"],
        ["KvStore.Testing"] = ["KvStore.Hosting"],
        ["KvStore.Cli"] =
        [
            "KvStore.Backups", "KvStore.Backups.S3", "KvStore.Client", "KvStore.Data", "KvStore.DynamoDb.Tables",
            "KvStore.Http.Contracts", "KvStore.Redis.Commands", "KvStore.Storage", "KvStore.Transfer", "KvStore.Upgrade",
        ],
        ["KvStore.Console"] = [],
    };

    /// <summary>The groups of Core and Node, lowest first. Those in one layer are independent; "" is the root.</summary>
    private static readonly string[][] Layers =
    [
        ["Model", "Runtime"], ["Storage"], ["Cluster"], ["Requests"], ["Quorum", "Log"], ["Services"], [""],
    ];

    [Theory]
    [InlineData("KvStore.Core")]
    [InlineData("KvStore.Node")]
    public void A_group_uses_only_the_types_of_lower_groups(string project)
    {
        var files = SourceFile.Of(project);
        Repository.AssertNone(files.Where(f => LayerOf(f) < 0).Select(f => f.Path), "Not in a group (ARCHITECTURE.md):");
        Repository.AssertNone(WrongReferences(files), "Dependencies between groups point one way (ARCHITECTURE.md):");
    }

    [Theory]
    [InlineData("Cluster", "using P.Hints;", "Hint hint;", true)]
    [InlineData("Log", "using P.Hints;", "[..Hint.All]", true)]
    [InlineData("Log", "using P.Hints;", "$\"http://{Hint.Max}\"", true)]
    [InlineData("Log", "using static P.Hints.Hint;", "", true)]
    [InlineData("Log", "", "Hints.Hint hint;", true)]
    [InlineData("Log", "", "int Hint;", false)]
    [InlineData("Log", "using P.Hints;", "other.Hint = \"Hint\"; // Hint", false)]
    [InlineData("Services", "using P.Hints;", "Hint hint;", false)]
    public void A_wrong_reference_is_found_however_it_is_written(string group, string usings, string code, bool isWrong)
    {
        var hint = new SourceFile("src/P/Quorum/Hints/Hint.cs", "namespace P.Hints;\ninternal sealed record Hint;");
        var user = new SourceFile($"src/P/{group}/Users/User.cs", $"{usings}\nnamespace P.Users;\n{code}");
        Assert.Equal(isWrong, WrongReferences([hint, user]).Any());
    }

    [Theory]
    [InlineData("KvStore.Core")]
    [InlineData("KvStore.Node")]
    public void The_namespace_of_an_internal_type_is_its_folder_without_the_group(string project) =>
        Repository.AssertNone(
            from file in SourceFile.Of(project)
            let expected = string.Join('.', file.Folders.Skip(GroupOf(file).Length == 0 ? 0 : 1).Prepend(project))
            where !file.HasPublicType && file.Namespace != expected
            select $"{file.Path}: {expected}",
            "Use these namespaces:");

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
            from project in (string[])["KvStore.Storage", "KvStore.Core", "KvStore.Redis.Commands", "KvStore.DynamoDb.Tables"]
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

    private static IEnumerable<string> WrongReferences(List<SourceFile> files) =>
        from user in files
        from name in user.Names
        join declared in files.SelectMany(file => file.Types, (file, type) => (File: file, Type: type))
            on name.Name equals declared.Type
        where GroupOf(user) != GroupOf(declared.File) && LayerOf(user) <= LayerOf(declared.File)
        where user.Reaches(declared.File.Namespace, name.Qualifier)
        select $"{user.Path} uses {declared.Type} of {declared.File.Path}";

    /// <summary>Embedding starts a node, so it belongs to the root.</summary>
    private static string GroupOf(SourceFile file) => file.Folders is [] or ["Embedding"] ? "" : file.Folders[0];

    private static int LayerOf(SourceFile file) => Array.FindIndex(Layers, layer => layer.Contains(GroupOf(file)));

    [GeneratedRegex("""<ProjectReference\s+Include="([^"]+)"(?![^>]*ReferenceOutputAssembly="false")""")]
    private static partial Regex ProjectReference();

    [GeneratedRegex(@"^namespace KvStore\.([\w.]+)", RegexOptions.Multiline)]
    private static partial Regex OurNamespace();
}
