using KvStore.Data.Backups;

namespace KvStore.Data.Archives;

/// <summary>Reads a node's log in chunks, and checks that each continues the one before.</summary>
internal static class LogCopier
{
    public const int ChunkBytes = 4 << 20;

    /// <summary>Returns the next chunk on the way to a seal, or null if the node no longer has it.</summary>
    /// <exception cref="NodeUnavailableException">The node failed, or sent other entries.</exception>
    public static async Task<Copied?> Next(
        ILogSource source, string reader, LogHead head, LogSeal seal, CancellationToken cancelled)
    {
        if (await source.ReadLog(seal.Node, reader, head.Sequence, seal.Sequence, cancelled) is not { } piece) return null;
        var (last, mark, beforeMark) = (head.Sequence, head.Mark, head.BeforeMark);
        foreach (var entry in LogEntries.In(piece.Bytes))
        {
            if (entry.First != last + 1) throw Broken(last);
            if (entry.Mark is { } next) (mark, beforeMark) = (next, last);
            last = entry.Last;
        }
        if (last != piece.Last || last == head.Sequence) throw Broken(last);
        var chunk = new ChunkHeader(seal.Node, seal.DataSet, head.Sequence, last, head.Sha256).Pack(piece.Bytes.Span);
        return new Copied(piece.Bytes, chunk, new LogHead(last, Checksum.Of(chunk), mark) { BeforeMark = beforeMark });
    }

    /// <summary>Returns false if the node's log differs from the run's, as after an old copy of its disk was put back.</summary>
    public static async Task<bool> Continues(ILogSource source, string reader, LogRun run, CancellationToken cancelled) =>
        run.Head.BeforeMark == 0
        || (await source.ReadLog(run.Node, reader, run.Head.BeforeMark, run.Head.BeforeMark + 1, cancelled) is { } piece
            && LogEntries.In(piece.Bytes).Any(entry => entry.Mark?.Stamp == run.Head.Mark.Stamp));

    private static NodeUnavailableException Broken(ulong after) => new($"Its log does not continue after entry {after}.");

    internal sealed record Copied(ReadOnlyMemory<byte> Entries, byte[] Chunk, LogHead Head);
}
