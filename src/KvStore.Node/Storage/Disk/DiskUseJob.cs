using Akka.Actor;
using KvStore.Core.Health;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Disk;

/// <summary>Measures the <see cref="DiskUse"/>. The reply is <see cref="Measured"/>.</summary>
internal sealed class DiskUseJob(IActorRef replyTo, IFileSystem files, string directory) : DiskJob(replyTo, default)
{
    protected override (object Result, long BackgroundBytes) Run(LsmStore store)
    {
        try
        {
            var statistics = store.Statistics();
            var dataBytes = statistics.Levels.Sum(level => level.Bytes) + statistics.MemtableBytes;
            return (new Measured(new DiskUse(dataBytes, Math.Max(0, files.FreeBytes(directory)))), 0);
        }
        catch (StorageException)
        {
            return (new Measured(null), 0);
        }
    }

    /// <param name="Use">Null if the file system has failed.</param>
    public sealed record Measured(DiskUse? Use) : ILocalMessage;
}
