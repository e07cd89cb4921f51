using System.IO.Compression;

namespace KvStore.Packages;

/// <summary>Runs the packages with the code of Windows and macOS, as the workflow does on those systems.</summary>
[Collection(PackedPackages.Collection)]
public sealed class PortableSpec(PackedPackages packages)
{
    private readonly FreshUser _user = packages.FreshUser;

    [Fact]
    public async Task The_tool_runs_the_quick_start_and_its_commands_on_files_and_processes()
    {
        var tools = _user.NewFolder("portable tools");
        var folder = _user.NewFolder("portable cluster");
        await _user.Does(tools, "dotnet tool install KvStore.Tool --tool-path .");

        await _user.Does(folder, $"KV_PORTABLE=1 '{FreshUser.Repository}/eng/check-tool' '{tools}/kv' {Readme.PortOffset}");

        Assert.True(File.Exists(Path.Combine(folder, ".kv", "1", "stop")), "The node was stopped with a signal.");
    }

    [Fact]
    public async Task An_embedded_node_reads_the_data_of_the_other_file_system()
    {
        var folder = _user.NewFolder("portable node");
        await File.WriteAllTextAsync(Path.Combine(folder, "shop.cs"), Readme.Program("KvStore.Hosting"));

        foreach (var start in (int[])[1, 2, 3])
        {
            var output = await _user.Does(folder, $"KV_PORTABLE={start % 2} dotnet run shop.cs");
            Assert.Contains($"start {start}", output.Split('\n'));
        }
    }

    [Theory]
    [InlineData("win-x64/native/lua54.dll")]
    [InlineData("win-arm64/native/lua54.dll")]
    [InlineData("osx/native/liblua54.dylib")]
    public void The_portable_tool_has_Lua_for_each_system(string library)
    {
        using var package = ZipFile.OpenRead(packages.Files.Single(file => file.Contains("Tool.any.", StringComparison.Ordinal)));
        Assert.NotNull(package.GetEntry($"tools/net11.0/any/runtimes/{library}"));
    }
}
