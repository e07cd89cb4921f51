namespace KvStore.Core.Health;

/// <summary>The size of a node's data, and the space that is left for it.</summary>
internal sealed record DiskUse(long DataBytes, long FreeBytes);
