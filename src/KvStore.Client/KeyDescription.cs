using KvStore.Core.Objects;

namespace KvStore.Client;

/// <summary>What a key holds.</summary>
/// <param name="Type">A value or a counter is <see cref="ObjectType.Bytes"/>.</param>
/// <param name="Size">How many items it has; of a value, how many bytes.</param>
/// <param name="ExpiresAt">When it goes; null for never.</param>
public sealed record KeyDescription(ObjectType Type, long Size, DateTimeOffset? ExpiresAt);
