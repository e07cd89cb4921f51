using Akka.Actor;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Listing;

/// <summary>
/// Reads one <see cref="StoredPage"/> on a scanner, and sends it to the coordinator.
/// <para>Invariants: (1) the page has every write that the replica had acknowledged when it was asked, or marks the key for a
/// read; (2) replicas with the same states end their pages at the same key, whether or not they send the states.</para>
/// </summary>
/// <param name="replica">The replica, whose earlier writes the page must have.</param>
/// <param name="self">This node.</param>
/// <param name="request">The request.</param>
/// <param name="reserved">The keys that a transaction holds. It may have committed, although its results are not stored.</param>
/// <param name="coordinator">Receives the page.</param>
internal sealed class StoredListing(
    IActorRef replica, NodeId self, ReplicaProtocol.ListReplica request, Key[] reserved, IActorRef coordinator)
    : DiskJob(replica, request.Partition)
{
    /// <summary>A page ends once it has read this much, also of keys that do not match. Most then fit one message part.</summary>
    public const int PageBytes = WireLimits.MaxPart * 7 / 8;

    /// <summary>A larger state is left to a read, for which the nodes reserve memory.</summary>
    public const int MaxStateBytes = 256 << 10;

    private readonly StoredRange _range = request.Stored!;
    private readonly List<StoredKey> _keys = [];

    public override bool NeedsSnapshot => true;

    protected override IActorRef Recipient => coordinator;

    protected override (object Result, long BackgroundBytes) Run(LsmStore store)
    {
        try
        {
            var through = Scan(store);
            MarkReserved(through);
            var page = new KeyPage([], Next: null) { Stored = new StoredPage([.. _keys], through) };
            return (new ReplicaProtocol.ReplicaListed(self, page), 0);
        }
        catch (StorageException)
        {
            return (new ReplicaProtocol.ReplicaRefused(self, Refusal.Unreadable, request.Epoch), 0);
        }
    }

    /// <summary>Returns the key at which a limit was reached, or none.</summary>
    private Key Scan(LsmStore store)
    {
        var prefix = DataKeys.States(request.Partition, request.Bucket);
        using var records = store.NewIterator(new IterateOptions { Prefix = prefix, FillCache = false, Snapshot = Snapshot });
        var readBytes = 0L;

        // No key is empty, so this is also the lowest key of the first page.
        byte[] first = [.. prefix, .. _range.After.Span, 0];
        for (records.Seek(first); records.Valid; records.Next())
        {
            var name = records.Key[prefix.Length..];
            if (Matches(name)) _keys.Add(Examine(Key.Create(name.ToArray()), records.Value));
            readBytes += records.Key.Length + records.Value.Length;
            if (readBytes >= PageBytes || _keys.Count >= request.Max) return Key.Create(name.ToArray());
        }
        return default;
    }

    private StoredKey Examine(Key key, ReadOnlySpan<byte> record)
    {
        if (record.Length > MaxStateBytes) return StoredKey.ToRead(key);
        var bytes = record.ToArray();
        if (!SiblingSetCodec.TryRead(bytes, out var state) || state.Cells.IsLarge) return StoredKey.ToRead(key);
        return new StoredKey(key, state.Hash, _range.OmitsStates ? default : bytes);
    }

    private void MarkReserved(Key through)
    {
        var inPage = reserved.Where(key => key > _range.After && (through.IsNone || key <= through) && Matches(key.Span))
            .ToHashSet();
        if (inPage.Count == 0) return;
        _keys.RemoveAll(stored => inPage.Contains(stored.Key));
        _keys.AddRange(inPage.Select(StoredKey.ToRead));
        _keys.Sort(static (a, b) => a.Key.CompareTo(b.Key));
    }

    private bool Matches(ReadOnlySpan<byte> key) =>
        !StagingKeys.Contains(key) && (_range.Pattern.IsNone || GlobPattern.Matches(_range.Pattern.Span, key));
}
