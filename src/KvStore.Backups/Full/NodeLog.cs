using System.Buffers;
using KvStore.Backups.Continuous;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Retention;

namespace KvStore.Backups.Full;

/// <summary>
/// A node's commit log, as backups seal, read and release it (docs/internals/cuts.md). Owned by <see cref="NodeCheckpoints"/>,
/// which registers the readers. Thread-safe; calls block on the disk, and refuse with a <see cref="BackupException"/>.
/// <para>Invariants: (1) after a seal, the node never writes at or below the sealed stamp, even after a power failure; (2) there
/// are at most <see cref="MaxReaders"/> readers.</para>
/// </summary>
internal sealed class NodeLog(DataSet data, Func<Ring> ring, TimeProvider time)
{
    public const int MaxReaders = 8, MaxNameLength = 64, MaxReadBytes = 8 << 20;

    /// <summary>The HTTP header with <see cref="LogPiece.Last"/>.</summary>
    public const string LastHeader = "Kv-Last-Sequence";

    private readonly Lock _changing = new();

    /// <summary>When each reader that is not durable was last heard of.</summary>
    private readonly Dictionary<string, long> _leases = [];

    public NodeId Node => data.Identity.Node;

    public long RetainedBytes => Feed.Retention.Bytes;

    public IEnumerable<string> Readers => Feed.Retention.Readers.Select(reader => reader.Name);

    private LogFeed Feed => data.Store.Feed;

    public static bool IsName(string name) =>
        name.Length is > 0 and <= MaxNameLength && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '-');

    /// <summary>Returns a stamp at or above those of all writes so far, or 0 if the node has no ring. Does not block.</summary>
    public CutMark Position() => data.Marks.Read();

    public LogSeal Seal(long stamp)
    {
        if (!data.Marks.HasBegun)
            throw new BackupException("This node has no ring yet. Nothing was changed. Wait until it is ready.");
        if (stamp < 0 || stamp > Math.Max(CutMarks.MicrosecondsOf(DateTimeOffset.MaxValue), data.Marks.Stamp()))
            throw new BackupException($"{stamp} is not a stamp. Nothing was changed. Use the highest position of the nodes.");
        data.Marks.Adopt(stamp + 1);
        var mark = data.Marks.Read();
        // Any write logs the mark, and a delete is accepted on a full disk.
        var barrier = data.Store.Delete(DataKeys.Generation, new WriteOptions { Durability = Durability.Group });
        barrier.ThrowIfRefused();
        var current = ring();
        return new LogSeal(
            Node, data.Identity.DataSet, barrier.Sequence.Value, mark.Stamp, mark.Time, current,
            [.. current.Partitions.Where(IsReadableAndWhole).Select(partition => partition.Value)]);
    }

    /// <summary>Returns the synced entries of a <see cref="LogRead"/>, or null if the reader needs a new checkpoint.</summary>
    public LogPiece? Read(string reader, ulong after, ulong through, int maxBytes, long? imageOffset = null)
    {
        lock (_changing) Renew(reader);
        var sink = new EncodingSink();
        var last = Feed.Read(reader, new LogRead(after, through, Math.Clamp(maxBytes, 1, MaxReadBytes), imageOffset), sink);
        return last is { } sequence ? new LogPiece(sequence, sink.Bytes.WrittenMemory) : null;
    }

    /// <summary>Lets the node delete the log through a sequence number, and records a follower's progress.</summary>
    public void Release(
        string reader, ulong through, DateTimeOffset? restorableFrom = null, DateTimeOffset? restorableThrough = null)
    {
        lock (_changing)
        {
            Feed.Release(reader, through);
            if (Renew(reader) || restorableThrough is null) return;
            CheckRoomFor(reader);
            var known = data.Followers.Find(reader);
            var since = known?.Since ?? time.GetUtcNow();
            var isWithdrawn = restorableThrough == RestorableInterval.Withdrawn.To.Time;
            data.Followers.Set(isWithdrawn
                ? new FollowerProgress(reader, since, null, null) { LostAt = known?.LostAt ?? known?.RestorableThrough ?? since }
                : new FollowerProgress(reader, since, restorableFrom ?? known?.RestorableFrom, restorableThrough));
        }
    }

    /// <summary>Releases the log of a single backup. A follower may still need it to continue an earlier base.</summary>
    public void ReleaseIfLeased(string reader, ulong through)
    {
        lock (_changing)
        {
            if (Renew(reader)) Feed.Release(reader, through);
        }
    }

    /// <summary>Stops keeping the log for a reader, and reporting its progress.</summary>
    public void Drop(string reader)
    {
        lock (_changing)
        {
            Feed.Retention.Remove(other => other.Name == reader);
            _leases.Remove(reader);
            data.Followers.Remove(reader);
        }
    }

    /// <summary>Begins to keep the log for a reader. Returns false if that is not wanted, or the log has no marks.</summary>
    public bool TryRegister(string reader, LogUse use)
    {
        if (use == LogUse.None || !data.Marks.HasBegun) return false;
        lock (_changing)
        {
            CheckRoomFor(reader);
            if (use == LogUse.Follow && data.Followers.Find(reader) is null)
                data.Followers.Set(new FollowerProgress(reader, time.GetUtcNow(), null, null));
            var follows = data.Followers.Find(reader) is not null;
            Feed.Register(reader, isDurable: follows);
            if (follows) _leases.Remove(reader);
            else _leases[reader] = time.GetTimestamp();
            return true;
        }
    }

    /// <summary>Drops the readers whose lease has ended. Returns whether any lease remains.</summary>
    /// <param name="holders">The holders of checkpoints, whose leases are renewed.</param>
    public bool ExpireLeases(IEnumerable<string> holders)
    {
        lock (_changing)
        {
            foreach (var holder in holders) Renew(holder);
            foreach (var lease in _leases.Where(lease => time.GetElapsedTime(lease.Value) >= NodeCheckpoints.Lease).ToList())
                Drop(lease.Key);
            return _leases.Count > 0;
        }
    }

    /// <summary>Returns whether a node's store is a complete primary of a partition.</summary>
    public static bool IsWhole(LsmStore store, PartitionId partition) => store.Get(DataKeys.Meta(partition)) is { } bytes
        && ReplicaMetaCodec.TryRead(bytes, out var meta) && meta is { Role: ReplicaRole.Primary, IsWhole: true }
        && store.Get(DataKeys.Image(partition)) is null;

    private bool IsReadableAndWhole(PartitionId partition)
    {
        try
        {
            return IsWhole(data.Store, partition);
        }
        catch (CorruptionException)
        {
            return false;
        }
    }

    private bool Renew(string reader)
    {
        var hasLease = _leases.ContainsKey(reader);
        if (hasLease) _leases[reader] = time.GetTimestamp();
        return hasLease;
    }

    private void CheckRoomFor(string reader)
    {
        if (!IsName(reader))
            throw new BackupException($"A name must have 1 to {MaxNameLength} letters, digits and dashes. Nothing was changed.");
        if (Readers.Union(data.Followers.All.Select(follower => follower.Name)).Count(name => name != reader) >= MaxReaders)
            throw new BackupException(
                $"This node keeps its commit log for {MaxReaders} backups already. Nothing was changed. "
                + "Wait until one has ended, or end a continuous one with kv backup DEST --stop.");
    }

    private sealed class EncodingSink : ILogSink
    {
        public ArrayBufferWriter<byte> Bytes { get; } = new();

        public void OnBatch(ulong first, ulong count, ReadOnlySpan<byte> operations) =>
            LogEntries.Write(Bytes, first, count, operations);

        public void OnImagePart(ulong first, ImagePart part) => LogEntries.Write(Bytes, first, part);
    }
}
