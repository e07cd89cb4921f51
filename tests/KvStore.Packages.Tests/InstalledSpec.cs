namespace KvStore.Packages;

/// <summary>Each package does its main job when installed into an empty folder with the commands in its readme.</summary>
[Collection(PackedPackages.Collection)]
public sealed class InstalledSpec(PackedPackages packages)
{
    private readonly FreshUser _freshUser = packages.FreshUser;

    [Fact]
    public async Task The_command_brings_up_a_cluster_that_Redis_and_a_program_with_the_client_use()
    {
        var folder = _freshUser.NewFolder("cluster");
        var commands = Readme.Commands("dotnet tool install --global");
        Assert.InRange(commands.Count, 1, 5);
        try
        {
            foreach (var command in commands.SkipLast(1))
                if (await _freshUser.Does(folder, command) is { } reply && command.Contains(" GET ", StringComparison.Ordinal))
                    Assert.Equal("apple", reply);
            Assert.Equal("apple", await Runs(folder, "KvStore.Client"));
            Assert.Equal(4, (await _freshUser.Does(folder, "kv status")).Split('\n').Length);
            Assert.True(Directory.Exists(Path.Combine(folder, ".kv", "1", "data")));
            Assert.Equal("3 nodes stopped", await _freshUser.Does(folder, commands[^1]));
        }
        finally
        {
            await _freshUser.Does(folder, "kv down || true");
        }
    }

    [Fact]
    public async Task The_engine_alone_writes_and_reads() =>
        Assert.Equal("blue", await Runs(_freshUser.NewFolder("engine"), "KvStore.Storage"));

    [Fact]
    public async Task A_program_with_an_embedded_node_finds_its_data_after_a_restart()
    {
        var folder = _freshUser.NewFolder("node");
        // Akka.NET's warnings go to the same output, and some come last.
        for (var start = 0; start < 2; start++) Assert.Contains("apple", (await Runs(folder, "KvStore.Node")).Split('\n'));
    }

    [Fact]
    public async Task A_persistent_actor_recovers_from_a_separate_cluster_and_a_lease_there_has_one_holder()
    {
        var folder = _freshUser.NewFolder("plugins");
        await _freshUser.Does(folder, "dotnet tool install KvStore.Tool --tool-path tools");
        try
        {
            await _freshUser.Does(folder, $"tools/kv up --detach --port-offset {Readme.PortOffset}");
            Assert.Contains("event 1", await RunsTenLines(folder, "KvStore.Persistence"));
            Assert.Contains("event 2", await RunsTenLines(folder, "KvStore.Persistence"));
            Assert.Contains("anna: True, ben: False", await RunsTenLines(_freshUser.NewFolder("lease"), "KvStore.Coordination"));
        }
        finally
        {
            await _freshUser.Does(folder, "tools/kv down || true");
        }
    }

    [Fact]
    public async Task A_hosted_node_forms_its_cluster_and_finds_its_data_after_a_restart()
    {
        var folder = _freshUser.NewFolder("hosting");
        Assert.Contains("start 1", await RunsTenLines(folder, "KvStore.Hosting"));
        Assert.Contains("start 2", await RunsTenLines(folder, "KvStore.Hosting"));
    }

    [Fact]
    public async Task A_test_cluster_serves_a_read_after_one_node_has_stopped() =>
        Assert.Contains("apple", await RunsTenLines(_freshUser.NewFolder("testing"), "KvStore.Testing"));

    [Fact]
    public async Task The_command_leaves_its_own_folder_as_it_is_and_works_as_a_tool_of_one_project_too()
    {
        var folder = _freshUser.NewFolder("a project");
        await _freshUser.Does(folder, "dotnet tool install KvStore.Tool --tool-path 'its tools'");
        var tools = Path.Combine(folder, "its tools");
        var before = FilesOf(tools);
        await _freshUser.Does(folder, $"'its tools/kv' up --nodes 1 --detach --port-offset {Readme.PortOffset + 100}");
        try
        {
            await _freshUser.Does(folder, "dotnet new tool-manifest && dotnet tool install KvStore.Tool");
            await _freshUser.Does(folder, "dotnet kv put fruit apple --w 1");
            Assert.Equal("apple", await _freshUser.Does(folder, "dotnet kv get fruit --r 1"));
            Assert.Equal(before, FilesOf(tools));
        }
        finally
        {
            await _freshUser.Does(folder, "'its tools/kv' down");
        }
    }

    /// <summary>Runs the program in a package's readme, and returns its output.</summary>
    private async Task<string> Runs(string folder, string package)
    {
        await File.WriteAllTextAsync(Path.Combine(folder, "program.cs"), Readme.Program(package));
        return await _freshUser.Does(folder, "dotnet run program.cs");
    }

    /// <summary>
    /// Runs a readme's program of at most ten lines of C#, and returns the lines of its output, which include Akka.NET's log.
    /// Blank lines do not count, nor do the "#:" directives, which take the place of a project file.
    /// </summary>
    private async Task<string[]> RunsTenLines(string folder, string package)
    {
        var code = Readme.Program(package).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.InRange(code.Count(line => !line.StartsWith("#:", StringComparison.Ordinal)), 1, 10);
        return (await Runs(folder, package)).Split('\n');
    }

    private static List<string> FilesOf(string folder) =>
    [
        .. Directory.EnumerateFileSystemEntries(folder, "*", SearchOption.AllDirectories)
            .Select(file => $"{file} {File.GetLastWriteTimeUtc(file):O}").Order(),
    ];
}
