using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Objects;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Iterators;
using KvStore.Wire;

namespace KvStore.Node.Disk;

/// <summary>
/// Lists one page of a bucket's keys in a partition, in token order. The engine orders keys by name, so each page scans the
/// bucket's whole range in the partition and keeps the lowest matching tokens. Owned by a reader, for one request.
/// </summary>
internal sealed class NameListing(StorageProtocol.ListNames request)
{
    private readonly KeyPageBuilder _page = new(request.Request.From, request.Max);

    public IWireMessage Read(LsmStore store)
    {
        var (partition, bucket) = (request.Request.Partition, request.Bucket);
        var prefix = bucket.IsStrong ? DataKeys.Registers(partition, bucket.Name) : DataKeys.States(partition, bucket.Name);
        try
        {
            using var iterator = store.NewIterator(new IterateOptions { Prefix = prefix, FillCache = false });
            for (iterator.SeekToFirst(); iterator.Valid; iterator.Next())
            {
                if (!TryAdd(iterator)) return Unreadable();
            }
        }
        catch (StorageException)
        {
            return Unreadable();
        }
        return new ReplicaProtocol.ReplicaListed(request.Self, _page.Build());
    }

    /// <summary>Returns false if the record is unreadable, in which case the whole listing is rejected.</summary>
    private bool TryAdd(StoreIterator at)
    {
        var isName = request.Bucket.IsStrong
            ? DataKeys.TryReadRegister(at.Key, out _, out var name)
            : DataKeys.TryReadState(at.Key, out _, out name);
        if (!isName) return false;
        var token = request.Bucket.TokenOf(name.Key);
        if (!_page.Wants(token)) return true;
        if (!TryIsLive(at.Value.ToArray(), out var isLive)) return false;
        if (isLive) _page.Add(name.Key, token);
        return true;
    }

    private bool TryIsLive(byte[] bytes, out bool isLive)
    {
        isLive = false;
        if (!request.Bucket.IsStrong)
        {
            if (!SiblingSetCodec.TryRead(bytes, out var set)) return false;
            isLive = SiblingView.LatestShown(set, request.Bucket.Conflicts, request.WallMilliseconds, out _) is { } shown
                && IsWanted(shown.Type);
            return true;
        }
        try
        {
            var value = WireCodec.DecodeRegister(bytes).Since(request.Bucket.CreatedAt).Value;
            isLive = value is { Data: not null } && (value.ExpiresAt == 0 || value.ExpiresAt > request.WallMilliseconds)
                && IsWanted(value.Type);
            return true;
        }
        catch (WireFormatException)
        {
            return false;
        }
    }

    private bool IsWanted(ObjectType type) => (request.Request.Only ?? type) == type;

    private ReplicaProtocol.ReplicaRefused Unreadable() => new(request.Self, Refusal.Unreadable, request.Request.Epoch);
}
