using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Copies;

/// <summary>The copies of one attempt to run commands across partitions, and their fetches. One owner; not thread-safe.</summary>
internal sealed class KeyCopies(Func<ReadOnlyMemory<byte>, PartitionId> partitionOf)
{
    private const int MaxAheadBytes = 4 * 1024 * 1024;

    /// <summary>About the memory of an absent key's copy, and of its entry in the transaction.</summary>
    private const int MemoryOfCopy = 1024;

    private readonly Dictionary<ReadOnlyMemory<byte>, KeyCopy> _copies = new(BytesComparer.Instance);
    private readonly HashSet<KeyCopy> _wanted = [];

    /// <summary>The rest of the present round, in pieces that are each fetched at once.</summary>
    private readonly Queue<KeyCopy[]> _pieces = new();
    private long _nameBytes;

    /// <summary>The results of KEYS and SCAN, which may outlast the attempt. Null if keys cannot be listed.</summary>
    public KeyListings? Listings { get; init; }

    /// <summary>Whether strings are fetched with their earlier siblings, so that a move keeps them. Needs version 7.</summary>
    public bool FetchesSiblings { get; init; }

    public int Count => _copies.Count;

    /// <summary>About the memory of its keys, beside their values. That of a few keys is not charged.</summary>
    public long MemoryOfKeys => Count > BatchLimits.MaxKeys ? _nameBytes + ((long)Count * MemoryOfCopy) : 0;

    public IEnumerable<ReadOnlyMemory<byte>> Names => _copies.Keys;

    /// <summary>Whether a key or a page has been needed since the last fetch, and is missing.</summary>
    public bool LacksKeys => _wanted.Count > 0;

    /// <summary>Whether a key, a page or a listing is missing.</summary>
    public bool IsIncomplete => LacksKeys || Listings is { Wanted.Count: > 0 };

    public int Rounds { get; private set; }

    public long FetchedBytes { get; private set; }

    /// <summary>The latest time up to which a leader of the first round treats values as expired.</summary>
    public long ExpiryTime { get; private set; }

    /// <inheritdoc cref="CommandContext.IsolatedWriter"/>
    public uint IsolatedWriter { get; private set; }

    /// <summary>The limit that has been exceeded, or null.</summary>
    public Reply.Error? Excess =>
        FetchedBytes > CopyLimits.MaxFetchedBytes ? CopyLimits.TooLarge
        : HasTooManyKeys || Rounds > UndeclaredKeys.MaxEvaluations ? CopyLimits.TooMany
        : Listings?.Excess;

    private bool HasTooManyKeys => Count > BatchLimits.MaxUsedKeys || _nameBytes > KeyLimits.MaxNameBytes;

    /// <summary>Returns a key's value if it has been fetched, and otherwise null.</summary>
    public KeyValue? Peek(ReadOnlyMemory<byte> key) =>
        _copies.GetValueOrDefault(key) is { IsFetched: true } copy ? copy.Value : null;

    /// <summary>Returns a key's copy. A new one is absent until the next fetch.</summary>
    public KeyCopy Use(ReadOnlyMemory<byte> key)
    {
        if (_copies.TryGetValue(key, out var copy)) return copy;
        // The attempt fails, so further keys need no memory.
        if (HasTooManyKeys) return _wanted.First();
        _nameBytes += key.Length;
        _wanted.Add(copy = _copies[key] = new KeyCopy(key, missing => _wanted.Add(missing)));
        return copy;
    }

    public IEnumerable<IGrouping<PartitionId, KeyCopy>> ByPartition(IEnumerable<KeyCopy> copies) =>
        InOrder(copies.GroupBy(copy => partitionOf(copy.Name)));

    /// <summary>Returns the parts that name all keys and change none.</summary>
    public List<CopyPart> Holds() => [.. InOrder(Names.GroupBy(partitionOf)).Select(part => CopyPart.Holding([.. part]))];

    /// <summary>
    /// Returns the parts that fetch the next piece of what is missing, so that the limit on bytes is checked before all keys are
    /// read. The read-ahead takes at most a third of what is left of that limit, so that it leaves room for other keys, and a
    /// collection that just fits is not fetched one page at a time.
    /// </summary>
    public List<CopyPart> Fetches()
    {
        if (_pieces.Count == 0)
        {
            var wanted = ByPartition(_wanted).SelectMany(part => part);
            foreach (var piece in wanted.Chunk(BatchLimits.MaxKeys)) _pieces.Enqueue(piece);
        }
        var ahead = Math.Clamp((CopyLimits.MaxFetchedBytes - FetchedBytes) / 3, 0, MaxAheadBytes) / _wanted.Count;
        return
        [
            .. ByPartition(_pieces.Peek()).Select(part => new CopyPart(
                part.First().Name, Transaction.Of([], part.Select(copy => copy.NextFetch(ahead, FetchesSiblings))))),
        ];
    }

    /// <summary>Adds the replies of <see cref="Fetches"/>, in their order. Returns false if a key has changed.</summary>
    public bool TryAdd(IEnumerable<Reply.List> replies)
    {
        var piece = ByPartition(_pieces.Dequeue()).SelectMany(part => part);
        foreach (var (copy, reply) in piece.Zip(replies.SelectMany(part => part.Items)))
        {
            _wanted.Remove(copy);
            if (reply is not Reply.Bytes fetched || !copy.TryAdd(fetched.Value)) return false;
            FetchedBytes += fetched.Value.Length;
            IsolatedWriter = Math.Max(IsolatedWriter, copy.IsolatedWriter);
            if (Rounds == 0) ExpiryTime = Math.Max(ExpiryTime, copy.ExpiryTime);
        }
        if (_pieces.Count == 0) Rounds++;
        return true;
    }

    /// <summary>Many keys are reserved in pieces, and a transaction may wait only for partitions below those it holds.</summary>
    private IEnumerable<IGrouping<PartitionId, T>> InOrder<T>(IEnumerable<IGrouping<PartitionId, T>> parts) =>
        Count > BatchLimits.MaxKeys ? parts.OrderByDescending(static part => part.Key.Value) : parts;
}
