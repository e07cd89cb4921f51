using System.Collections.Concurrent;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Data.Backups;

/// <summary>
/// The checkpoints that a node keeps while they are copied: hard links, in a folder inside its data directory. They keep tables on the disk that the
/// engine is done with, so none stays for long by itself. Any thread; calls wait for the disk.
/// <para>Invariants: (1) a holder has one at most, and all together <see cref="Most"/>; (2) one that is not asked for during a <see cref="Lease"/> goes;
/// (3) none outlasts a start of the node.</para>
/// </summary>
public sealed class NodeCheckpoints : IDisposable
{
    public const int Most = 8;

    public static readonly TimeSpan Lease = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan SweepEvery = TimeSpan.FromSeconds(15);

    private readonly DataSet _data;
    private readonly string _folder;
    private readonly Func<Ring> _ring;
    private readonly TimeProvider _time;
    private readonly ITimer _sweeps;
    private readonly Lock _changing = new();
    private readonly ConcurrentDictionary<string, Held> _held = [];
    private long _taken;

    public NodeCheckpoints(DataSet data, string dataDirectory, Func<Ring> ring, TimeProvider time)
    {
        (_data, _folder, _ring, _time) = (data, Path.GetFullPath($"{dataDirectory}/checkpoints"), ring, time);
        _sweeps = time.CreateTimer(_ => Sweep(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Sweep();
    }

    public IEnumerable<(string Holder, Checkpoint Checkpoint)> All => _held.Values.Select(held => (held.Holder, held.Checkpoint));

    /// <summary>Takes one in place of the holder's last, so that who is killed and comes again piles nothing up.</summary>
    /// <param name="holder">Who wants it.</param>
    /// <param name="onlyForHints">Take none, and return null, unless the node keeps a copy for another that a write has counted on.</param>
    /// <exception cref="BackupException">There are too many.</exception>
    /// <exception cref="StorageException">The disk refused, or is damaged.</exception>
    public Checkpoint? Take(string holder, bool onlyForHints)
    {
        lock (_changing)
        {
            try
            {
                Forget(held => held.Holder == holder);
                if (onlyForHints && !KeepsCountedHints()) return null;
                if (_held.Count >= Most)
                    throw new BackupException(
                        $"This node has {Most} checkpoints already. Nothing was changed. Wait until other backups have ended, or {Lease.TotalMinutes} "
                        + "minutes if they were killed.");
                var checkpoint = Write($"{_data.StartNumber}-{++_taken}");
                _held[checkpoint.Id] = new Held(holder, checkpoint) { AskedAt = _time.GetTimestamp() };
                return checkpoint;
            }
            finally
            {
                Sweep();
            }
        }
    }

    /// <summary>Begins its lease anew; null when there is no such checkpoint.</summary>
    public Checkpoint? Renew(string id)
    {
        if (!_held.TryGetValue(id, out var held)) return null;
        held.AskedAt = _time.GetTimestamp();
        return held.Checkpoint;
    }

    /// <summary>Where a file of a checkpoint is; null for any other name. Renews the lease.</summary>
    public string? PathOf(string id, string name) => Renew(id)?.Files.Any(file => file.Name == name) == true ? $"{_folder}/{id}/{name}" : null;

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

    private Checkpoint Write(string id)
    {
        var directory = $"{_folder}/{id}";
        RealFileSystem.Instance.CreateDirectory(_folder);
        var before = _ring().Epoch;
        _data.Store.Checkpoint(directory);
        var ring = _ring();
        using var store = CheckpointStore.Open(directory, RealFileSystem.Instance);
        var whole = ring.Partitions.Where(partition => store.Get(DataKeys.Meta(partition)) is { } bytes
            && ReplicaMetaCodec.TryRead(bytes, out var meta) && meta is { Role: ReplicaRole.Primary, IsWhole: true });
        var files = new DirectoryInfo(directory).GetFiles().OrderBy(file => file.Name, StringComparer.Ordinal)
            .Select(file => new CheckpointFile(file.Name, file.Length, file.LastWriteTimeUtc));
        return new Checkpoint(id, _data.Identity.Node, before, ring, [.. whole.Select(partition => partition.Value)], [.. files]);
    }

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

    /// <summary>Deletes what nobody holds. It comes again only while something is left: an idle node sleeps.</summary>
    private void Sweep()
    {
        lock (_changing)
        {
            Forget(held => _time.GetElapsedTime(held.AskedAt) >= Lease);
            if (!Directory.Exists(_folder)) return;
            try
            {
                foreach (var directory in new DirectoryInfo(_folder).GetDirectories().Where(IsAbandoned)) directory.Delete(recursive: true);
                if (_held.IsEmpty) Directory.Delete(_folder);
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                // The next sweep tries again; the node serves all the same.
            }
            if (Directory.Exists(_folder)) _sweeps.Change(SweepEvery, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>What is not called as an id is somebody else's.</summary>
    private bool IsAbandoned(DirectoryInfo directory) => !_held.ContainsKey(directory.Name)
        && directory.Name.Split('-') is [var start, var number] && uint.TryParse(start, out _) && long.TryParse(number, out _);

    private sealed record Held(string Holder, Checkpoint Checkpoint)
    {
        public long AskedAt { get; set; }
    }
}
