namespace KvStore.Commands.Dumps;

/// <summary>One key of an <see cref="RdbFile"/>.</summary>
/// <param name="Offset">Where it begins in the file.</param>
/// <param name="Database">The number of its database.</param>
/// <param name="Key">Its name, which may be empty or longer than a key may be here.</param>
/// <param name="ExpiresAt">In milliseconds since 1970 (UTC); 0 for never.</param>
/// <param name="Value">Can be read until the next entry is requested.</param>
public sealed record RdbEntry(long Offset, int Database, ReadOnlyMemory<byte> Key, long ExpiresAt, RdbValue Value);
