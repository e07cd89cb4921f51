namespace KvStore.Core.Journals;

/// <summary>What a restore finds in the bucket of a journal.</summary>
/// <param name="Marker">The value of <see cref="JournalLayout.MarkerKey"/>; empty if there is no journal.</param>
/// <param name="IsUnused">Whether there is a journal that never had an event and has no snapshot, and no other key.</param>
/// <param name="RestoredFrom">The cluster and name of the backup from which it was completely restored, or empty.</param>
internal sealed record ExistingJournal(ReadOnlyMemory<byte> Marker, bool IsUnused = false, string RestoredFrom = "");
