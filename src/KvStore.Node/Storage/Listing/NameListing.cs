using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Disk;
using KvStore.Storage;
using KvStore.Wire;

namespace KvStore.Node.Listing;

/// <summary>
/// Lists one page of a bucket's keys in a partition, in token order. A large partition has a name index in that
/// order. Otherwise the page scans the bucket's whole range in the partition, and keeps the lowest matching tokens. Owned by a
/// scanner, for one request.
/// </summary>
internal sealed class NameListing(StorageProtocol.ListNames request)
{
    /// <summary>An entry of the index that does not tell whether its key is live costs a random read.</summary>
    private const int MaxEntries = 65_536, MaxReads = 2048, MaxStateBytes = 16 << 20;

    private byte[] _state = [];

    public IWireMessage Read(LsmStore store)
    {
        try
        {
            return (request.IsIndexed ? ReadIndex(store) : Scan(store)) is { } page
                ? new ReplicaProtocol.ReplicaListed(request.Self, page)
                : Unreadable();
        }
        catch (StorageException)
        {
            return Unreadable();
        }
    }

    /// <summary>Returns null if a record is unreadable.</summary>
    private KeyPage? ReadIndex(LsmStore store)
    {
        var partition = request.Request.Partition;
        var keys = ImmutableArray.CreateBuilder<Key>();
        var (begin, end) = DataKeys.NamesOf(partition, request.Bucket.Name, request.Request.From.First);
        if (EndOfMatches() is { } afterMatches)
        {
            if (ScanPosition.Of(afterMatches) <= request.Request.From) return new KeyPage([], Next: null);
            end = DataKeys.NamesOf(partition, request.Bucket.Name, afterMatches).Begin;
        }
        var entries = 0;
        var reads = 0;
        var keyBytes = 0;
        var stateBytes = 0L;
        var last = default(ScanPosition?);
        using var index = store.NewIterator(new IterateOptions { LowerBound = begin, UpperBound = end, FillCache = false });
        for (index.SeekToFirst(); index.Valid; index.Next(), entries++)
        {
            if (!DataKeys.TryReadName(index.Key, out var name, out var token)) return null;
            var isFull = keys.Count >= request.Max || entries >= MaxEntries || reads >= MaxReads || stateBytes >= MaxStateBytes
                || keyBytes + name.Key.Length > KeyPageBuilder.MaxBytes;
            if (isFull && ScanPosition.Of(token) > last) return new KeyPage(keys.DrainToImmutable(), ScanPosition.Of(token));
            last = ScanPosition.Of(token);
            var entry = NameEntry.Read(index.Value);
            if (entry.Kind == NameEntry.Liveness.Deleted || !Matches(name.Key)) continue;
            if (StagingKeys.Contains(name.Key.Span)) continue;

            // The entry is left from before an empty database has changed its placement.
            if (token != request.Bucket.TokenOf(name.Key)) continue;
            bool isListed;
            if (entry.IsLiveAt(request.WallMilliseconds)) isListed = IsWanted(entry.Type);
            else
            {
                reads++;
                if (store.Get(DataKeys.State(partition, name)) is not { } state) continue;
                if (!TryIsLive(state, out isListed)) return null;
                stateBytes += state.Length;
            }
            if (isListed) keys.Add(name.Key);
            keyBytes += name.Key.Length;
        }
        return new KeyPage(keys.DrainToImmutable(), Next: null);
    }

    /// <summary>Returns null if a record is unreadable.</summary>
    private KeyPage? Scan(LsmStore store)
    {
        var partition = request.Request.Partition;
        var bucket = request.Bucket;
        var page = new KeyPageBuilder(request.Request.From, request.Max);
        var ofBucket = DataKeys.States(partition, bucket.Name);
        var pattern = request.Request.Pattern is { } sent ? sent.Span : "*"u8;
        // States are stored in the order of their names, so the literal start of the pattern selects a range.
        byte[] prefix = [.. ofBucket, .. GlobPattern.LiteralStartOf(pattern)];
        using var records = store.NewIterator(new IterateOptions { Prefix = prefix, FillCache = false });
        for (records.SeekToFirst(); records.Valid; records.Next())
        {
            if (pattern is not [(byte)'*'] && !GlobPattern.Matches(pattern, records.Key[ofBucket.Length..])) continue;
            if (!DataKeys.TryReadState(records.Key, out _, out var name)) return null;
            var token = bucket.TokenOf(name.Key);
            if (!page.Wants(token) || StagingKeys.Contains(name.Key.Span)) continue;
            var state = records.Value;
            if (state.Length > _state.Length) _state = new byte[state.Length];
            state.CopyTo(_state);
            if (!TryIsLive(_state.AsMemory(0, state.Length), out var isLive)) return null;
            if (isLive) page.Add(name.Key, token);
        }
        return page.Build();
    }

    /// <summary>Returns the token that follows the slot of a pattern with a whole tag; null if any token can match.</summary>
    private Token? EndOfMatches()
    {
        if (request.Bucket.Placement != KeyPlacement.Tag || request.Request.Pattern is not { } pattern) return null;
        var slot = HashSlot.OfPrefix(GlobPattern.LiteralStartOf(pattern.Span));
        return slot < HashSlot.Count - 1 ? HashSlot.StartOf(slot.Value + 1) : null;
    }

    private bool TryIsLive(ReadOnlyMemory<byte> bytes, out bool isLive)
    {
        isLive = false;
        if (!SiblingSetCodec.TryRead(bytes, out var set)) return false;
        isLive = SiblingView.LatestShown(set, request.Bucket.Conflicts, request.WallMilliseconds, out _) is { } shown
            && IsWanted(shown.Type);
        return true;
    }

    private bool Matches(Key key) => request.Request.Pattern is not { } pattern || GlobPattern.Matches(pattern.Span, key.Span);

    private bool IsWanted(ObjectType type) => (request.Request.Only ?? type) == type;

    private ReplicaProtocol.ReplicaRefused Unreadable() => new(request.Self, Refusal.Unreadable, request.Request.Epoch);
}
