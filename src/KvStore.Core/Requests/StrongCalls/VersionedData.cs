namespace KvStore.Core.StrongCalls;

/// <summary>The string of a strong key, as a client sees it.</summary>
/// <param name="Data">The bytes, or null when the key is absent.</param>
/// <param name="Version">Increases with each change; 0 if the partition has no record of the key.</param>
internal sealed record VersionedData(ReadOnlyMemory<byte>? Data, ulong Version);
