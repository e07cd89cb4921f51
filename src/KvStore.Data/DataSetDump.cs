using System.Globalization;
using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Storage;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Data;

/// <summary>
/// Prints the keys of a stopped node, one per line, sorted by partition and name. Two nodes with the same data print the same
/// lines.
/// </summary>
internal static class DataSetDump
{
    /// <summary>The columns of a line, separated by tabs.</summary>
    public const string Header = "partition\tbucket\tkey\tclock\tversions\tvalues";

    /// <summary>
    /// Options that open one store without changing its files. Background work is never run, because it would write to memory.
    /// </summary>
    public static EngineOptions Untouched => new()
    {
        CreateIfMissing = false,
        FileSystem = new OverlayFileSystem(RealFileSystem.Instance),
        Scheduler = () => new ManualScheduler(),
        ReserveBytes = 0,
    };

    /// <param name="directory">The node's data directory. Its files are not changed.</param>
    /// <param name="output">Receives the lines.</param>
    /// <param name="only">The only partition to print; null for all.</param>
    /// <param name="writeStrong">Prints the strong data of a partition, after its other keys.</param>
    /// <returns>The number of those other keys.</returns>
    /// <exception cref="DataSetException">The directory does not contain a node's data.</exception>
    /// <exception cref="StorageException">The directory is in use, missing, or damaged.</exception>
    public static long Write(
        string directory, TextWriter output, int? only = null, Action<LsmStore, PartitionId>? writeStrong = null)
    {
        using var store = LsmStore.Open(Path.GetFullPath(directory), Untouched);
        if (DataSet.ReadIdentity(store, directory) is null)
            throw new DataSetException($"{directory} is empty: it has no node's data.");
        using var iterator = store.NewIterator(new IterateOptions { FillCache = false });
        var keys = 0L;
        var withStrong = new HashSet<PartitionId>();
        for (iterator.SeekToFirst(); iterator.Valid; iterator.Next())
        {
            if (DataKeys.StrongPartitionOf(iterator.Key) is { } strong && (only is null || only == strong.Value)
                && withStrong.Add(strong))
                writeStrong?.Invoke(store, strong);
            if (!DataKeys.TryReadState(iterator.Key, out var partition, out var name)
                || (only is { } wanted && wanted != partition.Value))
                continue;
            if (!SiblingSetCodec.TryRead(iterator.Value.ToArray(), out var set))
                throw new DataSetException(
                    $"{directory}: the record of {name} in {partition} is not a valid key state. Nothing was changed.");
            output.WriteLine(Line(partition.Value, name.Bucket.Value, name.Key.ToString(), set));
            keys++;
        }

        return keys;
    }

    private static string Line(int partition, string bucket, string key, SiblingSet set)
    {
        var versions = set.Siblings.ToArray();
        return string.Create(CultureInfo.InvariantCulture,
            $"{partition}\t{bucket}\t{key}\t{set.Context}\t{string.Join(' ', versions.Select(v => v.Dot))}\t")
            + string.Join(' ', versions.Select(v => ValueOf(v, set)));
    }

    private static string ValueOf(Sibling version, SiblingSet set) => version switch
    {
        { IsTombstone: true } => "deleted",
        { IsTotal: true } => string.Create(CultureInfo.InvariantCulture, $"total:{version.Added}"),
        { Type: ObjectType.Bytes } => StableHash.Of(version.Value.Span).ToString("x16", CultureInfo.InvariantCulture),
        _ => string.Create(
            CultureInfo.InvariantCulture, $"{version.Type.Name()}:{set.Cells.CountOf(version.Type)}:{set.Cells.Sum:x16}"),
    };
}
