using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Deletes;

/// <summary>
/// One pass of a replica over its due keys: groups them into batches, one for each <see cref="ReapRound"/>, and counts the
/// results. Owned by one driver; not thread-safe.
/// </summary>
/// <param name="dueBy">
/// The time at which it began. Keys that expire later wait for the next pass, so it ends at any write rate.
/// </param>
internal sealed class ReapPass(long dueBy)
{
    /// <summary>Every primary keeps the values of a batch in memory until their removal is on disk.</summary>
    public const int MaxBatchBytes = 16 << 20;

    private readonly Queue<(KeyHash Key, long Bytes)> _candidates = new();
    private readonly HashSet<Incarnation> _uncovered = [];
    private int _found;

    /// <summary>In milliseconds since 1970 (UTC).</summary>
    public long DueBy => dueBy;

    /// <summary>Keys that every primary has agreed to remove.</summary>
    public int Reaped { get; private set; }

    /// <summary>Due keys that the pass has found and not removed.</summary>
    public int Waiting => _found - Reaped;

    /// <summary>The incarnations that keep due keys from being reaped, for <see cref="IncarnationClosing"/>.</summary>
    public IReadOnlySet<Incarnation> Uncovered => _uncovered;

    /// <summary>Notes the incarnations of a due key's clock that go beyond what the replica has seen.</summary>
    public void NoteUncovered(SiblingSet state, SeenEvents seen)
    {
        foreach (var entry in state.Context.Entries)
        {
            if (!seen.Covers(entry)) _uncovered.Add(entry.Incarnation);
        }
    }

    /// <summary>Adds a due key. It is proposed only if the local replica can reap it.</summary>
    public void Add(BucketKey key, SiblingSet state, bool canReap)
    {
        _found++;
        if (canReap) _candidates.Enqueue((new KeyHash(key, state.Hash), state.ValueBytes()));
    }

    /// <summary>Returns the keys for the next round; none when all that were added have been proposed.</summary>
    public List<KeyHash> TakeBatch()
    {
        var batch = new List<KeyHash>();
        for (long bytes = 0; bytes < MaxBatchBytes && _candidates.TryDequeue(out var next); bytes += next.Bytes)
            batch.Add(next.Key);
        return batch;
    }

    public void OnRoundEnded(int reaped) => Reaped += reaped;
}
