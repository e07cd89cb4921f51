using System.IO.Compression;
using System.Xml.Linq;
using KvStore.Manual;

namespace KvStore.Packages;

/// <summary>Tests each package's NuGet metadata and dependencies.</summary>
[Collection(PackedPackages.Collection)]
public sealed class DescriptionSpec(PackedPackages packages)
{
    [Fact]
    public async Task Each_package_has_a_description_a_commit_a_license_an_icon_and_release_notes()
    {
        var commit = await packages.FreshUser.Does(FreshUser.Repository, "git rev-parse HEAD");
        // The tool has a package for each of three runtimes, and one that refers to them.
        Assert.Equal(Readme.Libraries.Count + 4, packages.Files.Count);
        foreach (var file in packages.Files)
        {
            using var package = ZipFile.OpenRead(file);
            var metadata = Description(package);
            string Field(string name) => metadata.Element(metadata.Name.Namespace + name)?.Value ?? "";
            Assert.Equal("Apache-2.0", Field("license"));
            Assert.Contains("KvStore", Field("description"), StringComparison.Ordinal);
            Assert.Contains("kvstore", Field("tags"), StringComparison.Ordinal);
            Assert.Equal(commit, metadata.Element(metadata.Name.Namespace + "repository")?.Attribute("commit")?.Value);
            Assert.NotNull(package.GetEntry(Field("icon")));
            // nuget.org refuses longer notes.
            Assert.InRange(Field("releaseNotes").Length, 100, 35_000);
            using var readme = new StreamReader(package.GetEntry(Field("readme"))!.Open());
            // The tool's packages for each runtime share its readme.
            var title = Field("id").StartsWith("KvStore.Tool.", StringComparison.Ordinal) ? "KvStore.Tool" : Field("id");
            Assert.Equal($"# {title}", await readme.ReadLineAsync());
        }
    }

    [Fact]
    public void Packages_depend_on_their_own_release_and_on_nothing_that_would_break_a_program()
    {
        var lacksLightningDb = packages.Progress.Contains("lack the LightningDB", StringComparison.Ordinal);
        foreach (var file in packages.Files)
        {
            using var package = ZipFile.OpenRead(file);
            var metadata = Description(package);
            var version = metadata.Element(metadata.Name.Namespace + "version")!.Value;
            foreach (var needed in metadata.Descendants(metadata.Name.Namespace + "dependency"))
            {
                var id = needed.Attribute("id")!.Value;
                // Akka.NET's durable distributed data does not work with the version that this repository pins.
                if (!lacksLightningDb) Assert.NotEqual("LightningDB", id);
                // A prerelease has a hyphen in its version.
                Assert.DoesNotContain('-', needed.Attribute("version")!.Value);
                if (id.StartsWith("KvStore.", StringComparison.Ordinal))
                    Assert.Equal($"[{version}]", needed.Attribute("version")!.Value);
            }
        }
    }

    [Theory]
    [InlineData("KvStore.Hosting")]
    [InlineData("KvStore.Client.Hosting")]
    [InlineData("KvStore.Hosting KvStore.Client.Hosting KvStore.Testing")]
    [InlineData("KvStore.Client KvStore.Coordination KvStore.Persistence KvStore.Node KvStore.Console KvStore.Backups.S3")]
    public async Task A_project_with_the_packages_builds_without_a_warning(string names)
    {
        var folder = packages.FreshUser.NewFolder(names);
        await packages.FreshUser.Does(folder, "dotnet new console --name App --output . --no-restore");
        foreach (var name in names.Split(' ')) await packages.FreshUser.Does(folder, $"dotnet add package {name} --no-restore");

        // An advisory is not ours to prevent, and the nightly workflow audits.
        var output = await packages.FreshUser.Does(folder, "dotnet build -p:NuGetAudit=false");

        Assert.DoesNotContain(": warning ", output, StringComparison.Ordinal);
    }

    [Fact]
    public void The_manual_in_the_tool_has_no_broken_link()
    {
        var folder = packages.FreshUser.NewFolder("unpacked tool");
        ZipFile.ExtractToDirectory(packages.Files.Single(file => file.Contains("Tool.any.", StringComparison.Ordinal)), folder);

        ManualLinks.AssertNoneIsBroken(Path.Combine(folder, "tools", "net11.0", "any", "manual"));
    }

    private static XElement Description(ZipArchive package)
    {
        using var nuspec = package.Entries.Single(entry => entry.FullName.EndsWith(".nuspec", StringComparison.Ordinal)).Open();
        return XDocument.Load(nuspec).Root!.Elements().First();
    }
}
