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
                if (await _freshUser.Does(folder, command) is { } said && command.Contains(" GET ", StringComparison.Ordinal))
                    Assert.Equal("apple", said);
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

    private static List<string> FilesOf(string folder) =>
    [
        .. Directory.EnumerateFileSystemEntries(folder, "*", SearchOption.AllDirectories)
            .Select(file => $"{file} {File.GetLastWriteTimeUtc(file):O}").Order(),
    ];
}
