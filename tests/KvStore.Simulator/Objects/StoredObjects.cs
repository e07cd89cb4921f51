using System.Text;
using Akka.Actor;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Data;
using KvStore.Node;
using KvStore.Node.AntiEntropy;
using KvStore.Simulator.Worlds;
using KvStore.Storage;

namespace KvStore.Simulator.Objects;

/// <summary>Reads the objects on one node's disk, cell by cell.</summary>
internal sealed class StoredObjects : IPageStore
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(3), LookEvery = TimeSpan.FromSeconds(15);

    private readonly KvNode _node;
    private readonly HashSet<string> _reached = [];
    private readonly Dictionary<BucketKey, (SiblingSet State, string? Cells)> _objects = [];

    /// <summary>The partition of the object that is being read. The name of its pages does not tell it.</summary>
    private readonly PartitionId _partition;

    private StoredObjects(KvNode node, Func<BucketName, bool> includes)
    {
        _node = node;
        foreach (var (key, value) in Records(node))
        {
            if (DataKeys.TryReadState(key, out _partition, out var name) && includes(name.Bucket)
                && SiblingSetCodec.TryRead(value, out var state))
                _objects[name] = (state, TextOf(state.Cells.On(this, name), name, this));
        }
    }

    public NodeId Holder => _node.Settings.Id;

    /// <summary>Counts the keys in the node's engine, also those of partitions of which it is not a primary.</summary>
    public static long KeysOn(KvNode node) => Records(node).Count(record => DataKeys.TryReadState(record.Key, out _, out _));

    /// <summary>Returns the keys of all pages in the node's engine (docs/internals/formats/node-data.md).</summary>
    public static byte[][] PagesOf(KvNode node) =>
        [.. Records(node).Select(record => record.Key).Where(key => key is [1, _, _, 0x12, ..])];

    /// <summary>
    /// Checks that all primaries eventually hold the same versions of the same cells, and that each node has exactly the pages
    /// that its records reference.
    /// </summary>
    public static async Task<IReadOnlyList<string>> Check(World world, SimulatedCluster cluster)
    {
        for (var until = world.Now + MaxWait; ; await world.Delay(LookEvery))
        {
            List<string> violations = [.. Look(cluster)];
            if (violations.Count == 0 || world.Now >= until) return violations;
            foreach (var node in Serving(cluster)) node.AntiEntropy.Tell(AntiEntropyActor.Repair.Instance);
        }
    }

    /// <summary>Runs the checks of <see cref="Check"/> once, without waiting.</summary>
    public static IEnumerable<string> Look(SimulatedCluster cluster) => Look(cluster, bucket => bucket == ObjectClients.Bucket);

    /// <summary>Checks the keys of some buckets. No other bucket may have pages.</summary>
    public static IEnumerable<string> Look(SimulatedCluster cluster, Func<BucketName, bool> includes)
    {
        var disks = Serving(cluster).Select(node => new StoredObjects(node, includes)).ToList();
        foreach (var disk in disks)
        {
            var left = PagesOf(disk._node).Select(Convert.ToHexString).Except(disk._reached).ToList();
            // The pages below a damaged branch remain until their object is deleted. A key ends with its page's number.
            if (disk.Holder == cluster.Damaged) left.RemoveAll(page => disk._reached.Any(other => other[..^16] == page[..^16]));
            if (disk._objects.FirstOrDefault(held => held.Value.Cells is null) is { Value.State: not null } unread)
            {
                // Corruption is detected only when the page is read, which may never happen.
                if (disk.Holder != cluster.Damaged) yield return $"lost page: {unread.Key} can't be read at {disk.Holder}";
            }
            else if (left.Count > 0)
                yield return $"pages left: no record at {disk.Holder} leads to {left.Count} pages, such as {left[0]}";
        }
        foreach (var key in disks.SelectMany(disk => disk._objects.Keys).Distinct())
        {
            var primaries = disks[0]._node.Ring.PreferenceList(key, 3);
            var copies = disks.FindAll(disk => primaries.IsPrimary(disk.Holder))
                .ConvertAll(disk => disk._objects.GetValueOrDefault(key, (State: SiblingSet.Empty, Cells: "")));
            if (copies.DistinctBy(copy => copy.State.Hash).Count() > 1
                || copies.Select(copy => copy.Cells).OfType<string>().Distinct().Count() > 1)
                yield return $"cells differ: {key} is "
                    + $"{string.Join(" | ", copies.Select(copy => $"{copy.State} with {copy.State.Cells.Bytes} bytes"))}";
        }
    }

    public byte[]? Read(BucketKey key, long page)
    {
        var name = DataKeys.Page(_partition, key, page);
        _reached.Add(Convert.ToHexString(name));
        return _node.Disk.Store.Get(name);
    }

    public static IEnumerable<KvNode> Serving(SimulatedCluster cluster) =>
        Enumerable.Range(0, cluster.Count).Where(node => cluster.Ring(node) is not null).Select(node => cluster.Node(node)!);

    public static IEnumerable<(byte[] Key, byte[] Value)> Records(KvNode node)
    {
        using var at = node.Disk.Store.NewIterator(new IterateOptions { FillCache = false });
        for (at.SeekToFirst(); at.Valid; at.Next()) yield return (at.Key.ToArray(), at.Value.ToArray());
    }

    /// <summary>
    /// Formats the cells, including the score order that each node derives locally. Returns null if a page is lost, or the claim
    /// of a renamed object does not name its key.
    /// </summary>
    public static string? TextOf(CellMap cells, BucketKey key, IPageStore pages)
    {
        if (cells.Layout is { Name: { } name })
        {
            var claim = pages.Read(key with { Key = name }, PageClaims.Page);
            if (!key.Key.Span.SequenceEqual(claim)) return null;
        }
        try
        {
            return string.Join('\n', ObjectTypes.WithCells.SelectMany(cells.All).Concat(cells.ByScore.From(0)).Select(TextOf))
                + cells.Bytes;
        }
        catch (CellsException)
        {
            return null;
        }
    }

    private static string TextOf(Cell? cell) =>
        cell is null
            ? ""
            : $"{Encoding.Latin1.GetString([.. cell.Name.Span, 0, .. cell.Value.Span])} {cell.Write.Dot} {TextOf(cell.Earlier)}";
}
