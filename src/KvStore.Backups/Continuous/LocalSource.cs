using System.Collections.Concurrent;
using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Data;
using KvStore.Storage;
using KvStore.Storage.Vfs;

namespace KvStore.Backups.Continuous;

/// <summary>Backs up nodes that run in this process. Calls block on their disks. Thread-safe.</summary>
/// <param name="members">Returns the ring's members.</param>
/// <param name="reach">Returns a node's checkpoints, or throws <see cref="NodeUnavailableException"/>.</param>
/// <param name="filesOf">Returns a node's file system.</param>
internal sealed class LocalSource(
    Func<IReadOnlyList<NodeId>> members, Func<NodeId, Task<NodeCheckpoints>> reach, Func<NodeId, IFileSystem> filesOf)
    : ILogSource
{
    private readonly ConcurrentDictionary<NodeId, string> _held = [];

    public Task<IReadOnlyList<NodeId>> Members(CancellationToken cancelled) => Task.FromResult(members());

    public Task<IReadOnlyList<BucketCount>> Counts(NodeId asked, CancellationToken cancelled) =>
        Task.FromResult<IReadOnlyList<BucketCount>>([]);

    public async Task<Checkpoint> TakeBase(NodeId node, string reader, LogUse use, CancellationToken cancelled)
    {
        var checkpoint = await At(node, all => all.Take(reader, onlyForHints: false, use)!, cancelled);
        _held[node] = checkpoint.Id;
        return checkpoint;
    }

    public Task<string> ChecksumOf(Checkpoint checkpoint, string file, CancellationToken cancelled) =>
        At(checkpoint.Node, all => Checksum.Of(filesOf(checkpoint.Node), PathOf(all, checkpoint, file)), cancelled);

    public Task Read(Checkpoint checkpoint, string file, long offset, Memory<byte> piece, CancellationToken cancelled) =>
        At(checkpoint.Node, all =>
        {
            using var opened = filesOf(checkpoint.Node).OpenRead(PathOf(all, checkpoint, file));
            return opened.Read(offset, piece.Span);
        }, cancelled);

    public async Task DropCheckpoints()
    {
        foreach (var (node, id) in _held.OrderBy(held => held.Key))
        {
            try
            {
                _held.TryRemove(node, out _);
                await Tell(node, all => all.Drop(id), CancellationToken.None);
            }
            catch (NodeUnavailableException)
            {
                // The checkpoint expires.
            }
        }
    }

    public Task<CutMark> Position(NodeId node, CancellationToken cancelled) => At(node, all => all.Log.Position(), cancelled);

    public Task<LogSeal> Seal(NodeId node, long stamp, CancellationToken cancelled) =>
        At(node, all => all.Log.Seal(stamp), cancelled);

    public Task<LogPiece?> ReadLog(
        NodeId node, string reader, ulong after, long imageOffset, ulong through, CancellationToken cancelled) =>
        At(node, all => all.Log.Read(reader, after, through, LogCopier.ChunkBytes, imageOffset), cancelled);

    public Task Release(NodeId node, string reader, ulong through, RestorableInterval? restorable, CancellationToken cancelled) =>
        Tell(node, all => all.Log.Release(reader, through, restorable?.From.Time, restorable?.To.Time), cancelled);

    public Task DropReader(NodeId node, string reader, CancellationToken cancelled) =>
        Tell(node, all => all.Log.Drop(reader), cancelled);

    private static string PathOf(NodeCheckpoints all, Checkpoint checkpoint, string file) =>
        all.PathOf(checkpoint.Id, file) ?? throw new NodeUnavailableException("Its checkpoint is gone: it may have restarted.");

    private Task<bool> Tell(NodeId node, Action<NodeCheckpoints> work, CancellationToken cancelled) => At(node, all =>
    {
        work(all);
        return true;
    }, cancelled);

    private async Task<T> At<T>(NodeId node, Func<NodeCheckpoints, T> work, CancellationToken cancelled)
    {
        var all = await reach(node).WaitAsync(cancelled);
        try
        {
            // A follower's rounds keep the checkpoint of a node whose turn to be copied has not come.
            if (_held.TryGetValue(node, out var id)) all.Renew(id);
            return work(all);
        }
        catch (Exception problem) when (problem is BackupException or StorageException or IOException or ObjectDisposedException)
        {
            throw new NodeUnavailableException(problem.Message);
        }
    }
}
