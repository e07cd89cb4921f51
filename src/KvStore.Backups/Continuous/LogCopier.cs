using KvStore.Backups.Full;

namespace KvStore.Backups.Continuous;

/// <summary>Reads a node's log in chunks, and checks that each continues the one before.</summary>
internal static class LogCopier
{
    public const int ChunkBytes = 4 << 20;

    /// <summary>Returns the next chunk on the way to a seal, or null if the node no longer has it.</summary>
    /// <exception cref="NodeUnavailableException">The node failed, or sent other entries.</exception>
    public static async Task<Copied?> Next(
        ILogSource source, string reader, LogHead head, LogSeal seal, CancellationToken cancelled)
    {
        var piece = await source.ReadLog(seal.Node, reader, head.Sequence, head.ImageOffset, seal.Sequence, cancelled);
        if (piece is null) return null;
        var next = head;
        var last = head.Sequence;
        var imageBytes = 0L;
        foreach (var entry in LogEntries.In(piece.Bytes))
        {
            var continues = entry.First == last + 1 && (entry.Image?.Offset ?? 0) == next.ImageOffset;
            if (!continues) throw Broken(last);
            if (entry.Mark is { } mark) next = next with { Mark = mark, BeforeMark = last };
            if (entry.Image is { } part) next = next with { ImageOffset = part.IsLast ? 0 : part.NextOffset };
            imageBytes += entry.Image?.Bytes.Length ?? 0;
            last = entry.Last;
        }
        next = next with { Sequence = last };
        if (last != piece.Last || next == head) throw Broken(last);
        var chunk = new ChunkHeader(seal.Node, seal.DataSet, head.Sequence, last, head.Sha256).Pack(piece.Bytes.Span);
        var storedImageBytes = chunk.Length * imageBytes / piece.Bytes.Length;
        return new Copied(piece.Bytes, chunk, next with { Sha256 = Checksum.Of(chunk) }, storedImageBytes);
    }

    /// <summary>Returns false if the node's log differs from the run's, as after an old copy of its disk was put back.</summary>
    public static async Task<bool> Continues(ILogSource source, string reader, LogRun run, CancellationToken cancelled)
    {
        var before = run.Head.BeforeMark;
        if (before == 0) return true;
        var piece = await source.ReadLog(run.Node, reader, before, imageOffset: 0, before + 1, cancelled);
        return piece is not null && LogEntries.In(piece.Bytes).Any(entry => entry.Mark?.Stamp == run.Head.Mark.Stamp);
    }

    private static NodeUnavailableException Broken(ulong after) => new($"Its log does not continue after entry {after}.");

    internal sealed record Copied(ReadOnlyMemory<byte> Entries, byte[] Chunk, LogHead Head, long ImageBytes);
}
