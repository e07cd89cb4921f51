using KvStore.Commands.Transactions;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Commands.Copies;

/// <summary>The copies of one attempt to run commands across partitions, and their fetches. One owner; not thread-safe.</summary>
internal sealed class KeyCopies(Func<ReadOnlyMemory<byte>, PartitionId> partitionOf)
{
    private const int MaxAheadBytes = 4 * 1024 * 1024;

    private readonly Dictionary<ReadOnlyMemory<byte>, KeyCopy> _copies = new(BytesComparer.Instance);
    private readonly HashSet<KeyCopy> _wanted = [];

    public IEnumerable<ReadOnlyMemory<byte>> Names => _copies.Keys;

    /// <summary>Whether a key or a page has been needed since the last fetch, and is missing.</summary>
    public bool IsIncomplete => _wanted.Count > 0;

    public int Rounds { get; private set; }

    public long FetchedBytes { get; private set; }

    /// <summary>The latest time up to which a leader of the first round treats values as expired.</summary>
    public long ExpiryTime { get; private set; }

    /// <inheritdoc cref="CommandContext.IsolatedWriter"/>
    public uint IsolatedWriter { get; private set; }

    /// <summary>The limit that has been exceeded, or null.</summary>
    public Reply.Error? Excess =>
        FetchedBytes > CopyLimits.MaxFetchedBytes ? CopyLimits.TooLarge
        : _copies.Count > BatchLimits.MaxKeys || Rounds > UndeclaredKeys.MaxEvaluations ? CopyLimits.TooMany
        : null;

    /// <summary>Returns a key's copy. A new one is absent until the next fetch.</summary>
    public KeyCopy Use(ReadOnlyMemory<byte> key)
    {
        if (_copies.TryGetValue(key, out var copy)) return copy;
        // The attempt fails, so further keys need no memory.
        if (_copies.Count > BatchLimits.MaxKeys) return _wanted.First();
        _wanted.Add(copy = _copies[key] = new KeyCopy(key, missing => _wanted.Add(missing)));
        return copy;
    }

    public IEnumerable<IGrouping<PartitionId, KeyCopy>> ByPartition(IEnumerable<KeyCopy> copies) =>
        copies.GroupBy(copy => partitionOf(copy.Name));

    /// <summary>Returns the parts that name all keys and change none.</summary>
    public List<CopyPart> Holds() =>
    [
        .. ByPartition(_copies.Values).Select(part => new CopyPart(
            part.First().Name, Transaction.Of([], [new Invocation("EXISTS", [.. part.Select(copy => copy.Name)])]))),
    ];

    /// <summary>Returns the parts that fetch what is missing. The read-ahead leaves a quarter of the limit.</summary>
    public List<CopyPart> Fetches()
    {
        var ahead = Math.Clamp((CopyLimits.MaxFetchedBytes / 4 * 3) - FetchedBytes, 0, MaxAheadBytes) / _wanted.Count;
        return
        [
            .. ByPartition(_wanted).Select(
                part => new CopyPart(part.First().Name, Transaction.Of([], part.Select(copy => copy.NextFetch(ahead))))),
        ];
    }

    /// <summary>Adds the replies of <see cref="Fetches"/>, in their order. Returns false if a key has changed.</summary>
    public bool TryAdd(IEnumerable<Reply.List> replies)
    {
        foreach (var (copy, reply) in ByPartition(_wanted).SelectMany(part => part).Zip(replies.SelectMany(part => part.Items)))
        {
            if (reply is not Reply.Bytes fetched || !copy.TryAdd(fetched.Value)) return false;
            FetchedBytes += fetched.Value.Length;
            IsolatedWriter = Math.Max(IsolatedWriter, copy.IsolatedWriter);
            if (Rounds == 0) ExpiryTime = Math.Max(ExpiryTime, copy.ExpiryTime);
        }
        _wanted.Clear();
        Rounds++;
        return true;
    }
}

/// <summary>A transaction on keys of one partition, with the key by which it is routed.</summary>
internal readonly record struct CopyPart(ReadOnlyMemory<byte> Key, Invocation Commands);
