using KvStore.Core.Objects;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Dumps;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>Makes a shard of the shadow copy equal to a snapshot. Only the keys that differ are queued.</summary>
/// <param name="snapshot">An RDB file, whose position shows the progress.</param>
/// <param name="shard">The shard.</param>
/// <param name="rules">The user's choices.</param>
/// <param name="cancelled">Ends the load, and leaves the shard without a position.</param>
internal sealed class SnapshotImport(Stream snapshot, ShardWriter shard, FollowRules rules, CancellationToken cancelled)
{
    /// <param name="position">The snapshot's place in the stream.</param>
    /// <exception cref="RdbFormatException">The snapshot cannot be read.</exception>
    /// <exception cref="TransferAbortedException">It has a refused key, or too few keys.</exception>
    public void Run(StreamPosition position)
    {
        var isFirst = shard.IsEmpty;
        if (!isFirst) rules.CheckForLoss(before: shard.Selected().LongCount(), now: CountSelected());
        shard.BeginSnapshot();
        foreach (var entry in Entries(OnNote))
        {
            var key = new SourceKey(entry.Database, entry.Key);
            var source = SourceValue.Of(entry.Value, entry.ExpiresAt);
            var stored = isFirst ? default : shard.Read(key);
            if (IsUnchanged(stored.Value, source)) shard.Keep(key, stored);
            else shard.Write(key, stored, source);
            if (shard.IsFull) shard.Commit(position: null);
        }
        if (!isFirst) shard.DeleteAll(database: null, (_, stored) => stored.Generation != shard.State.Generation);
        shard.Commit(position);
    }

    /// <summary>A stream's digest leaves out the deliveries of its pending entries, so a stream is always replaced.</summary>
    private static bool IsUnchanged(KeyValue stored, SourceValue source) =>
        stored is { Exists: true, Type: not ObjectType.Stream }
        && KeyDigest.Of(new SourceValue(stored), now: 0) == KeyDigest.Of(source, now: 0);

    private long CountSelected() => Entries(note: static _ => { })
        .LongCount(entry => rules.Mapping.BucketOf(new SourceKey(entry.Database, entry.Key)) is not null);

    private void OnNote(string note)
    {
        if (note == RdbFile.LibrariesNote) rules.RefuseLibraries();
    }

    private IEnumerable<RdbEntry> Entries(Action<string> note)
    {
        snapshot.Position = 0;
        foreach (var entry in new RdbFile(buffer => snapshot.ReadExactly(buffer.Span), snapshot.Length).Entries(note))
        {
            cancelled.ThrowIfCancellationRequested();
            yield return entry;
        }
    }
}
