using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Upgrade.Rings;
using KvStore.Upgrade.SloppyCommits;

namespace KvStore.Upgrade;

/// <summary>
/// The open engine of a node that is not running. The caller owns the engine. Not thread-safe.
/// <para>Invariant: no release starts on the data between <see cref="BeginConversion"/> and <see cref="EndConversion"/>.</para>
/// </summary>
internal sealed class StoppedNode
{
    private static readonly WriteOptions Synced = new() { Durability = Durability.Group };

    private StoppedNode(string directory, LsmStore store, IdentityRecord identity, bool isConverting)
    {
        Directory = directory;
        Store = store;
        Identity = identity;
        IsConverting = isConverting;
        Ring = StoredRings.CurrentIn(store);
    }

    /// <summary>The prefix of the records that a conversion keeps until it ends.</summary>
    public static byte[] WorkArea { get; } = [0x00, 0x1F];

    public string Directory { get; }

    public LsmStore Store { get; }

    public IdentityRecord Identity { get; }

    public NodeId Id => Identity.Node;

    /// <summary>The ring before the conversion; null if the node has never learned one.</summary>
    public Ring? Ring { get; }

    /// <summary>Whether an interrupted conversion had imported the registers of all its directories.</summary>
    public bool HasImported => Store.Get(ImportedMark) is not null;

    private static byte[] ImportedMark => [.. WorkArea, 0xFF];

    private bool IsConverting { get; }

    /// <summary>Returns null if the engine has no identity that this release can read.</summary>
    /// <exception cref="Wire.WireFormatException">The ring cannot be read.</exception>
    public static StoppedNode? In(string directory, LsmStore store)
    {
        if (store.Get(DataKeys.Identity) is not [var format, .. var fields]) return null;
        var isConverting = format == IdentityRecord.ConvertingFormat;
        return IdentityRecord.TryRead([isConverting ? IdentityRecord.Format : format, .. fields], out var identity)
            ? new StoppedNode(directory, store, identity, isConverting)
            : null;
    }

    /// <summary>Returns why the data can be converted only with that of the other nodes, as a clause, or null.</summary>
    public string? WhyNotAlone()
    {
        if (IsConverting) return "its conversion is unfinished";
        if (Ring is not { Level: <= OldRings.ConvertedVersion } ring) return null;
        return OldRings.WhyNotAlone(ring)
            ?? (SloppyRecords.HasReservations(Store, ring) ? "it has an unfinished transaction of an earlier release" : null);
    }

    /// <summary>Converts data that has no <see cref="WhyNotAlone"/>, in one synced write.</summary>
    /// <exception cref="StorageException">Nothing was written.</exception>
    public void ConvertAlone()
    {
        // A node passes through version 6 before its cluster rises further, so later data has nothing to convert.
        if (Ring is not { Level: <= OldRings.ConvertedVersion }) return;
        var batch = LocalChanges();
        if (batch.Count > 0) Store.WriteVital(batch).ThrowIfRefused();
    }

    /// <summary>Marks the identity, whose format every release checks first.</summary>
    public void BeginConversion()
    {
        var marked = Identity.ToBytes();
        marked[0] = IdentityRecord.ConvertingFormat;
        Write(new WriteBatch().Put(DataKeys.Identity, marked));
    }

    public void MarkImported() => Write(new WriteBatch().Put(ImportedMark, []));

    /// <summary>Stores the cluster's ring, deletes the old records and removes the mark, atomically.</summary>
    public void EndConversion(Ring converted)
    {
        var batch = LocalChanges();
        if (converted.Epoch > Ring!.Epoch) StoredRings.Append(Store, converted, batch);
        foreach (var (key, _) in Store.Scan(WorkArea)) batch.Delete(key);
        Write(batch.Put(DataKeys.Identity, Identity.ToBytes()));
    }

    /// <summary>Writes a batch durably, so that the writes to all nodes survive in their order.</summary>
    public void Write(WriteBatch batch)
    {
        var result = Store.Write(batch, Synced);
        if (result.Status == WriteStatus.DiskFull) throw new StorageException($"The disk of {Directory} is full.");
        result.ThrowIfRefused();
    }

    private WriteBatch LocalChanges()
    {
        var batch = new WriteBatch();
        StoredRings.RaiseAll(Store, batch);
        RetiredRecords.Delete(Store, Ring!.Partitions, batch);
        return batch;
    }
}
