using System.Globalization;
using System.Text.Json.Serialization;
using KvStore.Backups.Continuous;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;

namespace KvStore.Backups.Full;

/// <summary>The contents of one backup, as specified in docs/internals/formats/backup.md. Immutable.</summary>
/// <param name="Name">Unique in its folder. Later backups have names that sort later.</param>
/// <param name="BegunAt">The backup contains all writes acknowledged before this time, except as noted in
/// <paramref name="Doubts"/>.</param>
/// <param name="Ring">The cluster, its members, partitions, owners and buckets. Without a cut, every copy was taken under this
/// ring. A move may be in progress.</param>
/// <param name="Copies">A key's state is the merge of all copies. An unreachable member has no copy, and a member may have
/// two.</param>
/// <param name="Counts">The key counts of the buckets that the cluster could count.</param>
/// <param name="Doubts">Messages that describe where too few replicas were copied to guarantee every acknowledged write.</param>
internal sealed record BackupManifest(
    string Name, DateTimeOffset BegunAt, Ring Ring, IReadOnlyList<NodeCopy> Copies, IReadOnlyList<BucketCount> Counts,
    IReadOnlyList<string> Doubts)
{
    /// <summary>The format that this release writes, and the highest that it reads.</summary>
    public const int Format = 1;

    /// <summary>The moment to which the copies' logs lead. Null in an old backup.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Moment? Cut { get; init; }

    /// <summary>Its time on the nodes' clocks. A backup without a cut has only the time of the machine that made it.</summary>
    [JsonIgnore]
    public DateTimeOffset Time => Cut?.Time ?? BegunAt;

    /// <summary>The files that it needs, each once.</summary>
    [JsonIgnore]
    public IEnumerable<BackupFile> Files => Copies.SelectMany(copy => copy.AllFiles).DistinctBy(file => file.StoredAs);

    /// <summary>The members of which it has no copy.</summary>
    [JsonIgnore]
    public IEnumerable<RingMember> Away => Ring.Members.Where(member => Copies.All(copy => copy.Node != member.Id));
}

/// <summary>
/// A checkpoint of one node's engine, with the keys of <see cref="DataKeys"/>. Like a node's disk, it may contain leftovers of
/// partitions that have moved away, and keys of emptied buckets that are not deleted yet. The partition's metadata and the hints
/// identify those.
/// </summary>
/// <param name="Node">The node.</param>
/// <param name="IsForHints">
/// Only in an old backup without a cut: whether it was taken before all other copies, because the node held hints that it might
/// deliver during the backup. Only the states that its hints refer to are needed from such a copy.
/// </param>
/// <param name="WholePartitions">The partitions of which the node is a complete primary; empty in a copy for hints.</param>
/// <param name="Files">The engine's files.</param>
internal sealed record NodeCopy(
    NodeId Node, bool IsForHints, IReadOnlyList<int> WholePartitions, IReadOnlyList<BackupFile> Files)
{
    /// <summary>Null if the backup has no cut.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public CopyLog? Log { get; init; }

    [JsonIgnore]
    public IEnumerable<BackupFile> AllFiles => Files.Concat(Log?.Chunks ?? []);
}

/// <summary>A checkpoint's place in its node's log, and the chunks from there to the backup's cut.</summary>
internal sealed record CopyLog(ulong DataSet, ulong Sequence, long Stamp, IReadOnlyList<BackupFile> Chunks);

/// <param name="Name">The engine's name for the file.</param>
/// <param name="Bytes">Its length.</param>
/// <param name="WrittenAt">Its modification time on the node. Tables are immutable, so name, length and this time identify one on
/// its node.</param>
/// <param name="Sha256">Its checksum, in lower-case hexadecimal digits.</param>
internal sealed record BackupFile(string Name, long Bytes, DateTimeOffset WrittenAt, string Sha256)
{
    /// <summary>The node that the file came from.</summary>
    [JsonRequired]
    public NodeId Node { get; init; }

    /// <summary>
    /// The file's name in the folder. Nodes never share a file, even an identical one, because damage to it would affect all
    /// their copies.
    /// </summary>
    [JsonIgnore]
    public string StoredAs => Generation == 0 ? $"{Node}-{Sha256}" : $"{Node}-{Sha256}-{Generation}";

    /// <summary>The <see cref="Catalog.Generation"/> in which it was stored.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Generation { get; init; }

    [JsonIgnore]
    public string ObjectName => $"{BackupFolder.FilesFolder}/{StoredAs}";

    /// <summary>Returns null if no file is stored under such a name.</summary>
    internal static long? GenerationOf(string name) =>
        name.Split('-', 3) is [var node, var sha256, .. var rest] && NodeId.TryParse(node, out _) && Checksum.IsValid(sha256)
        && long.TryParse(rest is [var digits] ? digits : "0", NumberStyles.None, CultureInfo.InvariantCulture, out var generation)
            ? generation
            : null;
}

/// <summary>The size of a bucket, as the cluster counted it right after the checkpoints. Null means not counted.</summary>
internal sealed record BucketCount(
    BucketName Bucket, long Keys, long Bytes, long? Items = null, long? Events = null, long? Snapshots = null);
