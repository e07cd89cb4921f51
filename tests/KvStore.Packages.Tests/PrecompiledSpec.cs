using System.IO.Compression;
using System.Reflection.PortableExecutable;

namespace KvStore.Packages;

/// <summary>
/// The shipped programs contain native code for the user's machine, and work without it if the compiler is not available.
/// </summary>
[Collection(PackedPackages.Collection)]
public sealed class PrecompiledSpec(PackedPackages packages)
{
    private const Machine Portable = Machine.I386;

    /// <summary>A ReadyToRun image for Linux has its architecture XOR this value in the machine field.</summary>
    private const Machine Linux = (Machine)0x7B79;

    [Theory]
    [InlineData("linux-x64", Machine.Amd64 ^ Linux)]
    [InlineData("linux-arm64", Machine.Arm64 ^ Linux)]
    [InlineData("any", Portable)]
    public void The_tool_has_a_package_for_each_runtime(string runtime, Machine target)
    {
        using var package = ZipFile.OpenRead(
            packages.Files.Single(file => file.Contains($"Tool.{runtime}.", StringComparison.Ordinal)));
        foreach (var name in (string[])["KvStore.Cli", "KvStore.Server", "KvStore.Core", "Akka"])
        {
            using var assembly = package.GetEntry($"tools/net11.0/{runtime}/{name}.dll")!.Open();
            Assert.Equal((name, target), (name, TargetOf(assembly)));
        }
    }

    [Fact]
    public void Packing_shows_its_progress() =>
        Assert.Matches(@"(?s)building the packages\n.* KvStore.Core\n.*for linux-arm64\n.*packing the tool", packages.Progress);

    [Fact]
    public async Task The_files_of_the_container_image_are_precompiled()
    {
        var folder = packages.FreshUser.NewFolder("image");
        await Shell.Run(FreshUser.Repository, $"docker/publish '{folder}'");

        using var node = File.OpenRead(Path.Combine(folder, "KvStore.Server.dll"));
        Assert.NotEqual(Portable, TargetOf(node));
        Assert.Matches(@"^\d+\.\d+\.\d+", (await Shell.Run(folder, "./KvStore.Cli --version")).Output);
    }

    [Fact]
    public async Task Without_the_compiler_the_step_says_so_and_changes_nothing()
    {
        var folder = packages.FreshUser.NewFolder("portable");
        var empty = packages.FreshUser.NewFolder("no packages");
        var original = typeof(PrecompiledSpec).Assembly.Location;
        var copy = Path.Combine(folder, "Some.dll");
        File.Copy(original, copy);

        var (_, errors) = await Shell.Run(
            FreshUser.Repository, $"NUGET_PACKAGES='{empty}' RestoreSources='{empty}' eng/precompile '{folder}'");

        Assert.Contains(
            "the ReadyToRun compiler could not be restored, so nothing was precompiled", errors, StringComparison.Ordinal);
        Assert.Equal(await File.ReadAllBytesAsync(original), await File.ReadAllBytesAsync(copy));
    }

    private static Machine TargetOf(Stream assembly)
    {
        using var bytes = new MemoryStream();
        assembly.CopyTo(bytes);
        bytes.Position = 0;
        return new PEHeaders(bytes).CoffHeader.Machine;
    }
}
