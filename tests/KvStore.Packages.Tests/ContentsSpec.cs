using System.IO.Compression;
using System.Reflection.PortableExecutable;
using KvStore.Manual;

namespace KvStore.Packages;

/// <summary>Tests which packages exist, and which assemblies each brings to an application.</summary>
[Collection(PackedPackages.Collection)]
public sealed class ContentsSpec(PackedPackages packages)
{
    private static readonly string[] WithNode = ["KvStore.Node", "KvStore.Hosting", "KvStore.Testing", "KvStore.Backups.S3"];
    private static readonly string[] WithWebServer = ["KvStore.Hosting", "KvStore.Testing", "KvStore.Aspire.Hosting"];

    public static TheoryData<string> Libraries => [.. Readme.Libraries];

    /// <summary>The tool is a program, so it has its own copy of all that it needs.</summary>
    private IEnumerable<string> LibraryFiles =>
        packages.Files.Where(file => !Path.GetFileName(file).StartsWith("KvStore.Tool.", StringComparison.Ordinal));

    [Fact]
    public void The_packages_are_those_that_the_manual_lists() => Assert.Equal(
        Readme.Libraries.Select(name => $"{name}.{PackedPackages.Version}.nupkg").Order(),
        LibraryFiles.Select(Path.GetFileName).Order());

    [Fact]
    public void Each_library_is_in_exactly_one_package_with_its_symbols_and_the_documentation_of_its_API()
    {
        var packed = new List<string>();
        foreach (var file in LibraryFiles)
        {
            using var package = ZipFile.OpenRead(file);
            foreach (var assembly in package.Entries.Where(entry => Path.GetExtension(entry.Name) == ".dll"))
            {
                var name = Path.GetFileNameWithoutExtension(assembly.Name);
                packed.Add(name);
                Assert.True(HasSymbols(assembly), $"{name} has no symbols.");
                if (File.Exists(Path.Combine(FreshUser.Repository, "src", name, "PublicAPI.Shipped.txt")))
                    Assert.Contains($"lib/net11.0/{name}.xml", package.Entries.Select(entry => entry.FullName));
            }
        }

        Assert.Equal(PublishedLibraries.In(FreshUser.Repository).Order(), packed.Order());
    }

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task A_package_brings_all_that_its_assemblies_use_and_the_node_only_if_it_needs_one(string package)
    {
        var project = await EmptyProject.With(packages.FreshUser, package);

        var names = project.Assemblies.Select(assembly => assembly.Name).ToList();
        var used = project.Assemblies.Where(assembly => assembly.IsOurs).SelectMany(assembly => assembly.ReadReferences());
        Assert.Contains(package, names);
        Assert.Empty(used.Except(names));
        Assert.Equal(WithNode.Contains(package), names.Contains("KvStore.Node"));
        Assert.Equal(WithNode.Contains(package), project.NativeFiles.Contains("liblua54.so"));
        Assert.Equal(WithWebServer.Contains(package), names.Contains("Microsoft.AspNetCore"));
        Assert.Equal(package == "KvStore.Backups.S3", names.Contains("AWSSDK.S3"));
    }

    private static bool HasSymbols(ZipArchiveEntry assembly)
    {
        using var bytes = new MemoryStream();
        using (var entry = assembly.Open()) entry.CopyTo(bytes);
        bytes.Position = 0;
        using var file = new PEReader(bytes);
        return file.ReadDebugDirectory().Any(entry => entry.Type == DebugDirectoryEntryType.EmbeddedPortablePdb);
    }
}
