using System.Text.Json.Serialization;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Data.Backups;

/// <summary>What one backup consists of: docs/formats/backup.md. Immutable.</summary>
/// <param name="Name">Unique in its folder. Later backups have names that sort later.</param>
/// <param name="BegunAt">What was acknowledged before this is in it, but for <paramref name="Doubts"/>.</param>
/// <param name="Ring">The cluster, its members, partitions, owners and buckets. Every copy was taken under this ring; a move may be under way.</param>
/// <param name="Copies">A key's state is what all of them hold of it, merged. A member that was away has none, and a member may have two.</param>
/// <param name="Counts">Of each bucket that the cluster could count.</param>
/// <param name="Doubts">Sentences that say where too few copies were reached to be sure of every acknowledged write.</param>
public sealed record BackupManifest(
    string Name, DateTimeOffset BegunAt, Ring Ring, IReadOnlyList<NodeCopy> Copies, IReadOnlyList<BucketCount> Counts, IReadOnlyList<string> Doubts)
{
    /// <summary>The format that this release writes, and the highest that it reads.</summary>
    public const int Format = 1;

    /// <summary>The files that it needs, each once.</summary>
    [JsonIgnore]
    public IEnumerable<BackupFile> Files => Copies.SelectMany(copy => copy.Files).DistinctBy(file => file.StoredAs);

    /// <summary>The members of which it has no copy.</summary>
    [JsonIgnore]
    public IEnumerable<RingMember> Away => Ring.Members.Where(member => Copies.All(copy => copy.Node != member.Id));
}

/// <summary>
/// A checkpoint of one node's engine, with the keys of <see cref="DataKeys"/>. Like a node's disk it may hold leftovers of partitions that have moved
/// away, and keys of emptied buckets that are not deleted yet: the partition's meta and the hints tell.
/// </summary>
/// <param name="Node">Whose.</param>
/// <param name="IsForHints">
/// Taken before all other copies, because the node kept writes for other nodes and might hand them over meanwhile. Only the states that its hints name
/// are needed of it.
/// </param>
/// <param name="WholePartitions">The numbers of the partitions that it holds as a whole owner; none in a copy for hints.</param>
/// <param name="Files">The engine's.</param>
public sealed record NodeCopy(NodeId Node, bool IsForHints, IReadOnlyList<int> WholePartitions, IReadOnlyList<BackupFile> Files);

/// <param name="Name">As the engine calls it.</param>
/// <param name="Bytes">Its length.</param>
/// <param name="WrittenAt">By the node's file system. A table is never changed, so name, length and this time tell it from all others of its node.</param>
/// <param name="Sha256">Of its bytes, in lower-case hexadecimal digits.</param>
public sealed record BackupFile(string Name, long Bytes, DateTimeOffset WrittenAt, string Sha256)
{
    /// <summary>Whose it is.</summary>
    [JsonRequired]
    public NodeId Node { get; init; }

    /// <summary>Its name in the folder. Nodes share no file, not even equal ones: damage to it would hit all their copies.</summary>
    [JsonIgnore]
    public string StoredAs => $"{Node}-{Sha256}";

    internal static bool IsStoredName(string name) => name.Split('-') is [var node, var sha256] && NodeId.TryParse(node, out _) && Checksum.IsValid(sha256);
}

/// <summary>How many keys a bucket had, as the cluster counted them right after the checkpoints.</summary>
public sealed record BucketCount(BucketName Bucket, long Keys, long Bytes);
