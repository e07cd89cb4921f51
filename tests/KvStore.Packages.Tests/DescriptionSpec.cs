using System.IO.Compression;
using System.Xml.Linq;

namespace KvStore.Packages;

/// <summary>Tests each package's NuGet metadata and dependencies.</summary>
[Collection(PackedPackages.Collection)]
public sealed class DescriptionSpec(PackedPackages packages)
{
    [Fact]
    public async Task Each_package_has_a_description_a_commit_and_a_license()
    {
        var commit = await packages.FreshUser.Does(FreshUser.Repository, "git rev-parse HEAD");
        Assert.Equal(22, packages.Files.Count);
        foreach (var file in packages.Files)
        {
            using var package = ZipFile.OpenRead(file);
            var metadata = Description(package);
            string Field(string name) => metadata.Element(metadata.Name.Namespace + name)?.Value ?? "";
            Assert.Equal("Apache-2.0", Field("license"));
            Assert.Contains("KvStore", Field("description"), StringComparison.Ordinal);
            Assert.Contains("kvstore", Field("tags"), StringComparison.Ordinal);
            Assert.Equal(commit, metadata.Element(metadata.Name.Namespace + "repository")?.Attribute("commit")?.Value);
            using var readme = new StreamReader(package.GetEntry(Field("readme"))!.Open());
            // The tool's packages for each runtime share its readme.
            var title = Field("id").StartsWith("KvStore.Tool.", StringComparison.Ordinal) ? "KvStore.Tool" : Field("id");
            Assert.Equal($"# {title}", await readme.ReadLineAsync());
        }
    }

    [Fact]
    public void Packages_depend_on_their_own_release_and_on_nothing_that_would_break_a_program()
    {
        foreach (var file in packages.Files)
        {
            using var package = ZipFile.OpenRead(file);
            var metadata = Description(package);
            var version = metadata.Element(metadata.Name.Namespace + "version")!.Value;
            foreach (var needed in metadata.Descendants(metadata.Name.Namespace + "dependency"))
            {
                var id = needed.Attribute("id")!.Value;
                // Akka.NET's durable distributed data does not work with the version that this repository pins.
                Assert.NotEqual("LightningDB", id);
                if (id.StartsWith("KvStore.", StringComparison.Ordinal))
                    Assert.Equal($"[{version}]", needed.Attribute("version")!.Value);
            }
        }
    }

    private static XElement Description(ZipArchive package)
    {
        using var nuspec = package.Entries.Single(entry => entry.FullName.EndsWith(".nuspec", StringComparison.Ordinal)).Open();
        return XDocument.Load(nuspec).Root!.Elements().First();
    }
}
