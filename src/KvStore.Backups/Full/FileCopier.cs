using KvStore.Core.Identity;

namespace KvStore.Backups.Full;

/// <summary>
/// Copies the checkpoint files that the backup directory lacks, in chunks and within the rate limit. Concurrent calls must be for
/// different nodes.
/// </summary>
internal sealed class FileCopier(IBackupSource source, BackupWriter writer, BackupOptions options, long allBytes)
{
    private const int LargestPiece = 2 << 20;
    private const int PiecesPerSecond = 10;

    private readonly Lock _gate = new();
    private readonly long _begun = options.Time.GetTimestamp();
    private readonly HashSet<(NodeId Node, long Bytes)> _storedLengths = [.. writer.Folder.FileLengths()];
    private TimeSpan _paidUntil;
    private long _done;
    private long _copied;

    public long CopiedBytes => Interlocked.Read(ref _copied);

    public async Task<IReadOnlyList<BackupFile>> Copy(Checkpoint checkpoint, CancellationToken cancelled)
    {
        var buffer = new byte[Math.Clamp(options.BytesPerSecond / PiecesPerSecond ?? LargestPiece, 1, LargestPiece)];
        var files = new List<BackupFile>();
        foreach (var listed in checkpoint.Files)
        {
            cancelled.ThrowIfCancellationRequested();
            files.Add(await Copy(checkpoint, listed, buffer, cancelled));
        }
        return files;
    }

    private async Task<BackupFile> Copy(
        Checkpoint checkpoint, CheckpointFile listed, Memory<byte> buffer, CancellationToken cancelled)
    {
        var checksum = await ExpectedChecksum(checkpoint, listed, cancelled);
        var known = checksum is null ? null : writer.Place(listed.With(checkpoint.Node, checksum));
        if (known is not null && IsStored(known))
        {
            Advance(known.Bytes);
            return known;
        }

        // The first attempt may have continued a partial file that a power failure has corrupted.
        return await TryFetch(checkpoint, listed, checksum, buffer, cancelled)
            ?? await TryFetch(checkpoint, listed, checksum, buffer, cancelled)
            ?? throw new NodeUnavailableException($"Its file {listed.Name} is damaged. Check its disk, and replace the node.");
    }

    /// <summary>
    /// Returns null for a table that is certainly not stored yet. Its own checksums protect the download, so the node need not
    /// read and hash it first.
    /// </summary>
    private async Task<string?> ExpectedChecksum(Checkpoint checkpoint, CheckpointFile listed, CancellationToken cancelled)
    {
        if (writer.KnownChecksum(checkpoint.Node, listed) is { } known) return known;

        // The files of an interrupted run are in no manifest.
        var mayBeStored = _storedLengths.Contains((checkpoint.Node, listed.Bytes));
        if (CheckpointStore.IsTable(listed.Name) && !mayBeStored) return null;
        var reported = await source.ChecksumOf(checkpoint, listed.Name, cancelled);

        // The checksum becomes part of a path.
        return Checksum.IsValid(reported) ? reported : throw BackupWriter.UnknownFile();
    }

    private bool IsStored(BackupFile file) =>
        options.IsDamaged?.Invoke(file) != true && writer.Has(file, byLengthAlone: options.IsQuick);

    /// <summary>Returns null if the file has arrived damaged.</summary>
    private async Task<BackupFile?> TryFetch(
        Checkpoint checkpoint, CheckpointFile listed, string? checksum, Memory<byte> buffer, CancellationToken cancelled)
    {
        using var arriving = writer.Receive(checkpoint, listed);
        Advance(arriving.Length);
        while (arriving.Length < listed.Bytes)
        {
            var piece = buffer[..(int)Math.Min(buffer.Length, listed.Bytes - arriving.Length)];
            await options.Delay(WaitFor(piece.Length), cancelled);
            await source.Read(checkpoint, listed.Name, arriving.Length, piece, cancelled);
            arriving.Append(piece.Span);
            Interlocked.Add(ref _copied, piece.Length);
            Advance(piece.Length);
        }
        var file = writer.Place(listed.With(checkpoint.Node, checksum ?? arriving.Sha256));
        if (arriving.TryFinish(file)) return file;
        Advance(-arriving.Length);
        return null;
    }

    /// <summary>Reserves time for a chunk and returns the delay before it may be read. Unused time does not accumulate.</summary>
    private TimeSpan WaitFor(int bytes)
    {
        if (options.BytesPerSecond is not { } rate) return TimeSpan.Zero;
        lock (_gate)
        {
            var now = options.Time.GetElapsedTime(_begun);
            var start = _paidUntil > now ? _paidUntil : now;
            _paidUntil = start + TimeSpan.FromSeconds((double)bytes / rate);
            return start - now;
        }
    }

    private void Advance(long bytes) => options.Progress?.Invoke(Interlocked.Add(ref _done, bytes), allBytes);
}
