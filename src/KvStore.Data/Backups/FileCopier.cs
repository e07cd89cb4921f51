namespace KvStore.Data.Backups;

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
            var checksum = writer.KnownChecksum(checkpoint.Node, listed)
                ?? await source.ChecksumOf(checkpoint, listed.Name, cancelled);
            var file = writer.Place(listed.With(checkpoint.Node, checksum));
            files.Add(file);
            if (options.IsDamaged?.Invoke(file) != true && writer.Has(file, byLengthAlone: options.IsQuick))
            {
                Advance(file.Bytes);
                continue;
            }
            var arrival = await Fetch(checkpoint, file, buffer, cancelled);
            // A partial file left by an earlier run may have been corrupted by a power failure.
            if (arrival == Arrival.WrongChecksum) arrival = await Fetch(checkpoint, file, buffer, cancelled);
            if (arrival != Arrival.Kept)
                throw new NodeUnavailableException($"Its file {file.Name} is damaged. Check its disk, and replace the node.");
        }
        return files;
    }

    private async Task<Arrival> Fetch(Checkpoint checkpoint, BackupFile file, Memory<byte> buffer, CancellationToken cancelled)
    {
        using var arriving = writer.Receive(file);
        Advance(arriving.Length);
        while (arriving.Length < file.Bytes)
        {
            var piece = buffer[..(int)Math.Min(buffer.Length, file.Bytes - arriving.Length)];
            await options.Delay(WaitFor(piece.Length), cancelled);
            await source.Read(checkpoint, file.Name, arriving.Length, piece, cancelled);
            arriving.Append(piece.Span);
            Interlocked.Add(ref _copied, piece.Length);
            Advance(piece.Length);
        }
        var arrival = arriving.Finish();
        if (arrival != Arrival.Kept) Advance(-arriving.Length);
        return arrival;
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
