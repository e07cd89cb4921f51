using KvStore.Manual;

namespace KvStore.Packages;

/// <summary>Runs the server archive for this machine, with no .NET installation that it could find.</summary>
[Collection(PackedPackages.Collection)]
public sealed class ArchiveSpec(PackedPackages packages)
{
    [Fact]
    public async Task The_unpacked_archive_runs_a_cluster_on_its_own_runtime()
    {
        var folder = packages.FreshUser.NewFolder("archive");
        var (archive, _) = await Shell.Run(FreshUser.Repository, $"eng/archive --output '{folder}'");
        var name = Path.GetFileName(archive).Replace(".tar.gz", "", StringComparison.Ordinal);

        await Does($"sha256sum --check {name}.tar.gz.sha256 && tar -xzf {name}.tar.gz && ln -s {name} kvstore");
        await Does("mkdir cluster failing && ln -s \"$(type -P false)\" failing/dotnet");
        await Does($"cd cluster && '{FreshUser.Repository}/eng/check-tool' ../kvstore/kv {Readme.PortOffset}");

        await Does($"kvstore/kv up --nodes 1 --detach --port-offset {Readme.PortOffset} > started");
        try
        {
            var runtime = await Does("grep -m 1 libcoreclr.so \"/proc/$(tail -n 1 started | cut -f 6)/maps\"");
            Assert.EndsWith($"{name}/app/libcoreclr.so", runtime, StringComparison.Ordinal);
        }
        finally
        {
            await Does("kvstore/kv down");
        }
        ManualLinks.AssertNoneIsBroken(Path.Combine(folder, name, "app", "manual"));
        Assert.Equal(2, Directory.GetFiles(Path.Combine(folder, name, "licenses"), "THIRD*", SearchOption.AllDirectories).Length);

        Task<string> Does(string line) =>
            packages.FreshUser.Does(folder, $"export PATH=$PWD/failing:$PATH DOTNET_ROOT=$PWD/failing; {line}");
    }
}
