using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Data;

namespace KvStore.Backups.Continuous;

/// <summary>A cluster whose commit logs can be read. Most methods call the <see cref="NodeLog"/> of one node.</summary>
internal interface ILogSource : IBackupSource
{
    /// <summary>Registers a reader of the log, and takes a checkpoint that replaces the reader's previous one.</summary>
    Task<Checkpoint> TakeBase(NodeId node, string reader, LogUse use, CancellationToken cancelled);

    /// <summary>Deletes the checkpoints that were taken. It does not fail, because they also expire.</summary>
    Task DropCheckpoints();

    Task<CutMark> Position(NodeId node, CancellationToken cancelled);

    Task<LogSeal> Seal(NodeId node, long stamp, CancellationToken cancelled);

    /// <summary>Returns about <see cref="LogCopier.ChunkBytes"/> at most, or null if the node has lost the entries.</summary>
    Task<LogPiece?> ReadLog(
        NodeId node, string reader, ulong after, long imageOffset, ulong through, CancellationToken cancelled);

    Task Release(NodeId node, string reader, ulong through, RestorableInterval? restorable, CancellationToken cancelled);

    Task DropReader(NodeId node, string reader, CancellationToken cancelled);
}
