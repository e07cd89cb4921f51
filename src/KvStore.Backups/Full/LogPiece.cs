namespace KvStore.Backups.Full;

/// <summary>Consecutive <see cref="LogEntries"/>, and the last sequence number in them.</summary>
internal sealed record LogPiece(ulong Last, ReadOnlyMemory<byte> Bytes);
