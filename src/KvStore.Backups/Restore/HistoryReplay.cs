using KvStore.Backups.Full;
using KvStore.Storage;
using KvStore.Storage.Format;

namespace KvStore.Backups.Restore;

/// <summary>
/// Reads a node's log from its base up to a cut. Not thread-safe.
/// <para>Invariants: (1) it yields exactly the writes before the node's first mark above the cut, or fails; (2) its memory does
/// not depend on the log's length.</para>
/// </summary>
internal sealed class HistoryReplay(BackupFolder folder, NodeHistory node, long stamp)
{
    public const int BatchBytes = 64 << 10;

    private const int ChunksAhead = 4;

    /// <summary>Whether everything runs on the caller's thread, as the simulator requires.</summary>
    public bool IsSingleThreaded { get; init; }

    /// <summary>Receives the stored size of each chunk that has been read to its end.</summary>
    public Action<long>? OnRead { get; init; }

    /// <summary>Selects the keys that <see cref="Apply"/> leaves out of batches. A node cannot run on such a copy.</summary>
    public Func<ReadOnlySpan<byte>, bool>? Omits { get; init; }

    /// <summary>Brings a store from the base to the cut.</summary>
    /// <param name="store">Receives the images.</param>
    /// <param name="write">Writes a batch to that store. The batch is valid only during the call.</param>
    /// <param name="cancelled">Ends the replay.</param>
    /// <exception cref="BackupException">The log is damaged or unavailable.</exception>
    /// <exception cref="StorageException">An image is damaged, or the store cannot be written.</exception>
    public async Task Apply(LsmStore store, Action<WriteBatch> write, CancellationToken cancelled)
    {
        var batch = new WriteBatch();
        using var images = new ImageReplay(store);
        await Read(entry =>
        {
            if (entry.Image is { } part)
            {
                // An earlier write that waited in the batch would survive the replace.
                WriteBatched();
                images.Add(part);
                return;
            }
            images.RequireNoneUnfinished();
            Add(batch, entry.Operations.Span);
            if (batch.Bytes >= BatchBytes) WriteBatched();
        }, cancelled);
        images.RequireNoneUnfinished();
        WriteBatched();

        void WriteBatched()
        {
            write(batch);
            batch.Clear();
        }
    }

    /// <exception cref="BackupException">The log is damaged or unavailable.</exception>
    public async Task Read(Action<LogEntry> onEntry, CancellationToken cancelled)
    {
        var log = node.Base.Log!;
        if (log.Stamp > stamp) throw new BackupException("its base is later than the cut");
        var ahead = new Queue<Task<byte[]>>();
        for (var i = 0; i < node.Chunks.Count; i++)
        {
            cancelled.ThrowIfCancellationRequested();
            while (ahead.Count < (IsSingleThreaded ? 1 : ChunksAhead) && i + ahead.Count < node.Chunks.Count)
                ahead.Enqueue(Fetch(i + ahead.Count, cancelled));
            foreach (var entry in LogEntries.In(await ahead.Dequeue()))
            {
                if (entry.IsInCheckpointAt(log.Sequence)) continue;
                if (entry.Mark?.Stamp > stamp) return;
                onEntry(entry);
            }
            OnRead?.Invoke(node.Chunks[i].Bytes);
        }
        throw new BackupException("its log ends before the cut");
    }

#pragma warning disable RS0030 // A download blocks its thread.
    private Task<byte[]> Fetch(int chunk, CancellationToken cancelled) => IsSingleThreaded
        ? Task.FromResult(node.Read(folder, chunk).First())
        : Task.Run(() => node.Read(folder, chunk).First(), cancelled);
#pragma warning restore RS0030

    private void Add(WriteBatch batch, ReadOnlySpan<byte> operations)
    {
        while (!operations.IsEmpty)
        {
            if (!LogEntries.TryTake(ref operations, out var kind, out var key, out var value)) throw LogEntries.Malformed();
            if (kind == ValueKind.RangeDelete) batch.DeleteRange(key, value);
            else if (Omits?.Invoke(key) == true) continue;
            else if (kind == ValueKind.Delete) batch.Delete(key);
            else batch.Store(kind, key, value);
        }
    }
}
