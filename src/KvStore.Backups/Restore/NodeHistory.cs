using System.Text.Json.Serialization;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;

namespace KvStore.Backups.Restore;

/// <summary>A node's checkpoint in a backup, and the log that follows it. The first chunk may begin before it.</summary>
internal sealed record NodeHistory(string Backup, NodeCopy Base, IReadOnlyList<LogChunk> Chunks)
{
    /// <summary>The stored size of the base and the log.</summary>
    [JsonIgnore]
    public long Bytes => Base.Files.Sum(file => file.Bytes) + Chunks.Sum(chunk => chunk.Bytes);

    /// <summary>Returns the entries of each chunk from an index on.</summary>
    /// <exception cref="BackupException">A chunk is missing, is damaged, or does not continue its predecessor.</exception>
    public IEnumerable<byte[]> Read(BackupFolder folder, int from = 0)
    {
        var log = Base.Log!;
        for (var i = from; i < Chunks.Count; i++)
        {
            var chunk = Chunks[i];
            var bytes = folder.ReadVerified(chunk.Name, chunk.Sha256, Math.Min(chunk.Bytes, BackupFolder.MaxObjectBytes));
            if (ChunkHeader.Unpack(bytes) is not var (header, entries))
                throw folder.Damaged(chunk.Name, "it is not a chunk of a log");
            var continues = i == 0 ? header.After <= log.Sequence : header.Previous == Chunks[i - 1].Sha256;
            if (!continues || header.Node != Base.Node || header.DataSet != log.DataSet)
                throw folder.Damaged(chunk.Name, $"it does not continue the log of node {Base.Node.Short()}");
            yield return entries;
        }
    }
}
