namespace KvStore.Commands.Dumps;

/// <summary>One key of an <see cref="RdbFile"/>.</summary>
/// <param name="Offset">The entry's offset in the file.</param>
/// <param name="Database">The number of its database.</param>
/// <param name="Key">The key, which may be empty or longer than KvStore allows.</param>
/// <param name="ExpiresAt">The expiry in Unix milliseconds, or 0 for none.</param>
/// <param name="Value">The value, readable until the next entry is requested.</param>
internal sealed record RdbEntry(long Offset, int Database, ReadOnlyMemory<byte> Key, long ExpiresAt, RdbValue Value);
