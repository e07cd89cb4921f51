using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Runtime.CompilerServices;

namespace KvStore.Releases;

/// <summary>The files of a cluster of an earlier release, and that release's replies. README.md describes them.</summary>
/// <param name="Release">The number of the release, and what distinguishes a second cluster of it.</param>
/// <param name="Folder">The folder of the files.</param>
/// <param name="Nodes">The number of nodes.</param>
internal sealed record StoredCluster(string Release, string Folder, int Nodes)
{
    /// <summary>The stored rings have the default ports plus this offset.</summary>
    public const int PortOffset = 19_980;

    /// <summary>The kv-store.cluster.secret of the clusters with <see cref="HasAccounts"/>. The others have none.</summary>
    public const string Secret = "secret-of-the-stored-cluster";

    public static StoredCluster Third { get; } = new("0.3.0", "60b50ff4/Data", 3);

    public static StoredCluster Migrating { get; } = new("0.3.0, migrating", "60b50ff4/Data/migration", 3);

    public static StoredCluster Fourth { get; } = new("0.4.0", "c60381ee/Data", 3);

    public static StoredCluster Sloppy { get; } = new("0.4.0, sloppy", "c60381ee/Data/sloppy", 2);

    public static StoredCluster Fifth { get; } = new("0.5.0", "55845622/Data", 3);

    public static StoredCluster Moving { get; } = new("0.5.0, moving", "55845622/Data/moving", 5);

    public static IReadOnlyList<StoredCluster> All { get; } =
    [
        new("0.1.0", "4116f70/Data", 5), new("0.2.0", "534fd6f/Data", 3), Third, Migrating,
        new("0.3.0, joining", "60b50ff4/Data/joining", 4), Fourth, Sloppy, Fifth, Moving,
        new("0.5.0, joining", "55845622/Data/joining", 5),
    ];

    /// <summary>Whether it has the accounts and the tables of sample-data.sh.</summary>
    public bool HasAccounts => this == Third || HasSites;

    /// <summary>Whether cluster-with-sites.sh has written it.</summary>
    public bool HasSites => this == Fourth || this == Fifth;

    /// <summary>Whether it was stored during the import of a journal, which cluster-with-sites.sh leaves open.</summary>
    public bool HasUnfinishedImport => HasSites;

    /// <summary>The settings that are not in the nodes' files, as environment variables.</summary>
    public string[] Variables => HasAccounts ? [$"KV_STORE__CLUSTER__SECRET={Secret}"] : [];

    /// <summary>The Redis commands of each connection, one per line, and the release's replies.</summary>
    public IEnumerable<(string Command, string Answer)> Answers => ReadAnswers("answers");

    /// <summary>DynamoDB operations, each with a space and its request, and the release's replies.</summary>
    public IEnumerable<(string Command, string Answer)> TableAnswers => ReadAnswers("table-answers");

    /// <summary>The access key of the account root, as ID:SECRET.</summary>
    public string AccessKey => Read("access-key").TrimEnd();

    /// <summary>Null for the releases before 0.3.0, which did not record it.</summary>
    public DateTimeOffset? StoppedAt =>
        File.Exists(PathOf("stopped-at")) ? DateTimeOffset.Parse(Read("stopped-at"), CultureInfo.InvariantCulture) : null;

    /// <summary>A time at which the continuous backup has the state of <see cref="Answers"/>.</summary>
    public string AnsweredAt => Read("answered-at").TrimEnd();

    /// <summary>The final SQL tables of the journal whose import is unfinished.</summary>
    public string SqlFolder => PathOf("sql");

    /// <summary>The numbers of acknowledged transactions on each pair of keys, and on each pair of items.</summary>
    public IEnumerable<(int Pair, int OfKeys, int OfItems)> Transfers =>
        ReadNumbers("transfers").Select(numbers => (numbers[0], numbers[1], numbers[2]));

    public static StoredCluster Of(string release) => All.Single(cluster => cluster.Release == release);

    /// <summary>The number of acknowledged transactions on each pair of keys in a bucket other than transfers.</summary>
    public IEnumerable<(int Pair, int Acknowledged)> PairsIn(string bucket) =>
        ReadNumbers($"pairs-{bucket}").Select(numbers => (numbers[0], numbers[1]));

    public void UnpackTo(string directory) => Unpack("cluster", directory);

    public void UnpackBackupTo(string directory) => Unpack("backup", directory);

    public void UnpackContinuousBackupTo(string directory) => Unpack("continuous", directory);

    /// <summary>Unpacks the folder to which a bulk import has added its backup.</summary>
    public void UnpackImportTo(string directory) => Unpack("imported", directory);

    /// <summary>The release's kv dump of a node. From 0.4.0, it includes strong data.</summary>
    public string DumpOf(int node) => Read($"dump-{node}");

    private void Unpack(string name, string directory)
    {
        using var file = File.OpenRead(PathOf($"{name}.tar.gz"));
        using var archive = new GZipStream(file, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, Directory.CreateDirectory(directory).FullName, overwriteFiles: true);
    }

    private IEnumerable<(string Command, string Answer)> ReadAnswers(string file) =>
        from block in $"\n{Read(file).TrimEnd('\n')}".Split("\n> ").Skip(1)
        let lines = block.Split('\n', 2)
        select (lines[0].Replace(" ; ", "\n", StringComparison.Ordinal), lines[1]);

    private IEnumerable<int[]> ReadNumbers(string file) =>
        from line in Read(file).TrimEnd().Split('\n')
        select Array.ConvertAll(line.Split(' '), number => int.Parse(number, CultureInfo.InvariantCulture));

    private string Read(string file) => File.ReadAllText(PathOf(file));

    private string PathOf(string file, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, Folder, file);
}
