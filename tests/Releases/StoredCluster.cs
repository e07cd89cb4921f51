using System.Formats.Tar;
using System.IO.Compression;
using System.Runtime.CompilerServices;

namespace KvStore.Releases;

/// <summary>The files of a cluster of an earlier release, and that release's replies. README.md describes them.</summary>
/// <param name="Release">The number of the release.</param>
/// <param name="Commit">Its commit, which names its folder.</param>
/// <param name="Nodes">The number of nodes.</param>
internal sealed record StoredCluster(string Release, string Commit, int Nodes)
{
    /// <summary>The stored rings have the default ports plus this offset.</summary>
    public const int PortOffset = 19_980;

    public static IReadOnlyList<StoredCluster> All { get; } = [new("0.1.0", "4116f70", 5), new("0.2.0", "534fd6f", 3)];

    /// <summary>The Redis commands of each connection, one per line, and the release's replies.</summary>
    public IEnumerable<(string Command, string Answer)> Answers =>
        from block in $"\n{Read("answers").TrimEnd('\n')}".Split("\n> ").Skip(1)
        let lines = block.Split('\n', 2)
        select (lines[0].Replace(" ; ", "\n", StringComparison.Ordinal), lines[1]);

    public static StoredCluster Of(string release) => All.Single(cluster => cluster.Release == release);

    public void UnpackTo(string directory) => Unpack("cluster", directory);

    public void UnpackBackupTo(string directory) => Unpack("backup", directory);

    /// <summary>The release's kv dump of a node.</summary>
    public string DumpOf(int node) => Read($"dump-{node}");

    private void Unpack(string name, string directory)
    {
        using var file = File.OpenRead(PathOf($"{name}.tar.gz"));
        using var archive = new GZipStream(file, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, Directory.CreateDirectory(directory).FullName, overwriteFiles: true);
    }

    private string Read(string file) => File.ReadAllText(PathOf(file));

    private string PathOf(string file, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, Commit, "Data", file);
}
