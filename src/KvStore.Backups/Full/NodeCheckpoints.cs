using System.Collections.Concurrent;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Backups.Full;

/// <summary>
/// The checkpoints that a node keeps while they are copied, as hard links in a folder inside its data directory. They keep
/// obsolete tables on disk, so each expires unless it is renewed. Thread-safe; calls block on the disk.
/// <para>Invariants: (1) each holder has at most one checkpoint, and there are at most <see cref="Most"/> in total; (2) a
/// checkpoint that is not accessed for a <see cref="Lease"/> is deleted; (3) no checkpoint survives a restart of the node.</para>
/// </summary>
internal sealed class NodeCheckpoints : IDisposable
{
    public const int Most = 8;

    public static readonly TimeSpan Lease = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan SweepEvery = TimeSpan.FromSeconds(15);

    private readonly DataSet _data;
    private readonly CheckpointFolder _folder;
    private readonly Func<Ring> _ring;
    private readonly TimeProvider _time;
    private readonly ITimer _sweeps;
    private readonly Lock _changing = new();
    private readonly ConcurrentDictionary<string, Held> _held = [];
    private long _taken;

    /// <summary>Without <c>files</c>, the data set must be on the operating system's file system.</summary>
    public NodeCheckpoints(DataSet data, string dataDirectory, Func<Ring> ring, TimeProvider time, IFileSystem? files = null)
    {
        _data = data;
        _ring = ring;
        _time = time;
        _folder = new CheckpointFolder(files ?? RealFileSystem.Instance, dataDirectory);
        Log = new NodeLog(data, ring, time);
        _sweeps = time.CreateTimer(_ => Sweep(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Sweep();
    }

    public NodeLog Log { get; }

    public IEnumerable<(string Holder, Checkpoint Checkpoint)> All => _held.Values.Select(held => (held.Holder, held.Checkpoint));

    /// <summary>
    /// Takes a checkpoint that replaces the holder's previous one, so that a client that is killed and restarted does not
    /// accumulate them.
    /// </summary>
    /// <param name="holder">Identifies the client.</param>
    /// <param name="onlyForHints">If true, returns null unless the node holds a hinted copy that counted toward a write
    /// quorum.</param>
    /// <param name="log">How long the node keeps the commit log that continues the checkpoint.</param>
    /// <exception cref="BackupException">There are too many checkpoints.</exception>
    /// <exception cref="StorageException">An I/O error occurred, or the data is damaged.</exception>
    public Checkpoint? Take(string holder, bool onlyForHints, LogUse log = LogUse.None)
    {
        lock (_changing)
        {
            try
            {
                Forget(held => held.Holder == holder);
                if (onlyForHints && !KeepsCountedHints()) return null;
                if (_held.Count >= Most)
                    throw new BackupException(
                        $"This node has {Most} checkpoints already. Nothing was changed. "
                        + $"Wait until other backups have ended, or {Lease.TotalMinutes} minutes if they were killed.");
                var checkpoint = Write(NextId(), holder, keepsLog: Log.TryRegister(holder, log));
                _held[checkpoint.Id] = new Held(holder, checkpoint) { AskedAt = _time.GetTimestamp() };
                return checkpoint;
            }
            finally
            {
                Sweep();
            }
        }
    }

    /// <summary>
    /// Refuses a client that could not read its own backup. It would take that backup for damaged, and a follower would replace
    /// it with a new base again and again.
    /// </summary>
    /// <param name="highest">The highest cluster version that the client supports.</param>
    /// <exception cref="BackupException">The cluster version is higher.</exception>
    public void RequireReadableBy(int highest)
    {
        var current = _ring().Level;
        if (highest >= current) return;
        throw new BackupException(
            $"The cluster version is {current}, which this kv does not support. No checkpoint was taken. "
            + "Update kv to the nodes' release, and run the same command again.");
    }

    /// <summary>Renews a checkpoint's lease. Returns null if there is no such checkpoint.</summary>
    public Checkpoint? Renew(string id)
    {
        if (!_held.TryGetValue(id, out var held)) return null;
        held.AskedAt = _time.GetTimestamp();
        return held.Checkpoint;
    }

    /// <summary>Returns the path of a checkpoint's file, or null for any other name. Renews the lease.</summary>
    public string? PathOf(string id, string name) =>
        Renew(id)?.Files.Any(file => file.Name == name) == true ? $"{_folder.PathOf(id)}/{name}" : null;

    public void Drop(string id)
    {
        _held.TryRemove(id, out _);
        Sweep();
    }

    public void Dispose()
    {
        _held.Clear();
        Sweep();
        _sweeps.Dispose();
    }

    /// <summary>Start numbers begin again under a new node id, and a former checkpoint's directory may still exist.</summary>
    private string NextId()
    {
        while (true)
        {
            _taken++;
            var id = $"{_data.StartNumber}-{_taken}";
            if (!_folder.Files.DirectoryExists(_folder.PathOf(id))) return id;
        }
    }

    private Checkpoint Write(string id, string holder, bool keepsLog)
    {
        var directory = _folder.Prepare(id);
        var before = _ring().Epoch;
        var sequence = _data.Store.TakeCheckpoint(directory);

        // The checkpoint's flush has retired a log segment. A full disk drops any reader that holds one.
        Log.ReleaseIfLeased(holder, sequence.Value);

        // An ingested table may be newer than the checkpoint's last mark.
        var stamp = keepsLog ? _data.Marks.Stamp() : 0;
        var ring = _ring();
        using var store = CheckpointStore.Open(directory, _folder.Files);
        var whole = ring.Partitions.Where(partition => NodeLog.IsWhole(store, partition)).Select(partition => partition.Value);
        return new Checkpoint(id, _data.Identity.Node, before, ring, [.. whole], _folder.FilesOf(id))
        {
            DataSet = _data.Identity.DataSet,
            Sequence = sequence.Value,
            Stamp = stamp,
            CopyingPartitions = [.. ring.Partitions.Where(one => keepsLog && IsCopying(store, one)).Select(one => one.Value)],
        };
    }

    private static bool IsCopying(LsmStore store, PartitionId partition) =>
        store.Get(new LogKeys(partition).State) is { } bytes && LogState.Decode(bytes) is not { IsComplete: true };

    private bool KeepsCountedHints()
    {
        using var hints = _data.Store.NewIterator(new IterateOptions { Prefix = DataKeys.Hints(), FillCache = false });
        for (hints.SeekToFirst(); hints.Valid; hints.Next())
            if (!HintRecord.TryRead(hints.Value, out var hint) || hint.Counts) return true;
        return false;
    }

    private void Forget(Func<Held, bool> which)
    {
        foreach (var held in _held.Values.Where(which)) _held.TryRemove(held.Checkpoint.Id, out _);
    }

    /// <summary>
    /// Deletes expired and released checkpoints. The timer is set again only while any remain, so that an idle node does not
    /// wake.
    /// </summary>
    private void Sweep()
    {
        lock (_changing)
        {
            Forget(held => _time.GetElapsedTime(held.AskedAt) >= Lease);
            try
            {
                var hasLeases = Log.ExpireLeases(_held.Values.Select(held => held.Holder));
                _folder.DeleteAllBut(_held.Keys);
                if (!hasLeases && _held.IsEmpty) return;
            }
            catch (Exception problem) when (problem is StorageException or IOException or UnauthorizedAccessException)
            {
                // The next sweep retries, and the node keeps serving.
            }
            _sweeps.Change(SweepEvery, Timeout.InfiniteTimeSpan);
        }
    }

    private sealed record Held(string Holder, Checkpoint Checkpoint)
    {
        public long AskedAt { get; set; }
    }
}
