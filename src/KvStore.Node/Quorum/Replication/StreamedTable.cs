using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Data.Backups;
using KvStore.Storage;
using KvStore.Storage.Ingestion;

namespace KvStore.Node.Replication;

/// <summary>
/// Consecutive batches of a stream as one table of the engine, with what the replica must know of their keys. A fill writes and
/// disposes it, and the replica commits it. It blocks on the disk, and does not change once it is finished.
/// </summary>
/// <param name="store">The node's engine.</param>
/// <param name="partition">The partition that is being filled.</param>
/// <param name="after">The last key before the table; null at the start of the stream.</param>
/// <param name="options">The replica's limits.</param>
internal sealed class StreamedTable(LsmStore store, PartitionId partition, BucketKey? after, ReplicaOptions options) : IDisposable
{
    /// <summary>Bounds the memory of a fill, and the work that it repeats after a crash.</summary>
    private const int MaxKeys = 60_000, MaxDueBytes = 768 << 10, MaxBytes = 64 << 20;

    private readonly TableIngestion _ingestion = store.BeginIngestion();
    private readonly bool _isFollowed = store.Feed.Retention.HasReaders;
    private readonly WriteBatch _due = new();
    private readonly List<(Token Token, ulong Hash)> _hashes = [];
    private byte[] _buffer = [];
    private long _bytes;

    /// <summary>The keys' entries in the hash tree.</summary>
    public IReadOnlyList<(Token Token, ulong Hash)> Hashes => _hashes;

    /// <summary>The state with the latest timestamp.</summary>
    public SiblingSet Latest { get; private set; } = SiblingSet.Empty;

    /// <summary>A backup reads a table in one piece, so tables are smaller while one is running.</summary>
    public bool IsFull => _hashes.Count >= MaxKeys || _due.Bytes >= MaxDueBytes
        || _bytes >= (_isFollowed ? NodeLog.MaxReadBytes : MaxBytes);

    /// <summary>Adds a batch, unless the rest of the partition has local keys, or a state needs more than its record.</summary>
    public bool TryAdd(IReadOnlyList<KeyState> items)
    {
        if (!_ingestion.HasRoom) return false;
        byte[] first = after is { } key ? [.. DataKeys.State(partition, key), 0] : DataKeys.States(partition);
        if (!items.All(IsOneRecord) || !_ingestion.IsVacant(first, [.. DataKeys.States(partition), byte.MaxValue])) return false;
        foreach (var item in items) Add(item.Key, item.Set);
        return true;
    }

    public void Finish() => _ingestion.Finish();

    /// <summary>The entries of the due index are written first, because one without a state is harmless.</summary>
    public bool TryCommit() => _ingestion.TryCommit(DataKeys.IngestionNotice(partition), _due);

    public void Dispose() => _ingestion.Dispose();

    private bool IsOneRecord(KeyState item) => item.Set is { IsEmpty: false, Cells.IsLarge: false } set
        && set.Cells.Bytes <= options.SmallObjectBytes && !TransactionKeys.Contains(item.Key);

    private void Add(BucketKey name, SiblingSet set)
    {
        Span<byte> key = stackalloc byte[DataKeys.StateSize(name)];
        DataKeys.WriteState(key, partition, name);
        if (SiblingSetCodec.MaxSize(set) is var most && most > _buffer.Length) _buffer = new byte[most];
        var length = SiblingSetCodec.Write(_buffer, set);
        _ingestion.Add(key, _buffer.AsSpan(0, length));
        _bytes += key.Length + length;
        _hashes.Add((Token.Of(name), set.Hash));
        if (DueKey.Of(name, set) is { } due) _due.Put(DataKeys.Due(partition, due), []);
        if (CausalContext.LatestOf(set) > CausalContext.LatestOf(Latest)) Latest = set;
    }
}
