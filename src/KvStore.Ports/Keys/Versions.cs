using KvStore.Core.Calls;

namespace KvStore.Ports.Keys;

/// <summary>The state of a key as returned by a read or a write.</summary>
/// <param name="Values">The values read; at most one for a strong key. Empty after a write to any other key.</param>
/// <param name="Context">The context for the next write; empty for a strong key or one that was never written.</param>
/// <param name="Version">The version of a strong key; null for other keys.</param>
/// <param name="Tally">The counts of replicas that replied; not set for strong keys.</param>
internal sealed record Versions(
    IReadOnlyList<ReadOnlyMemory<byte>> Values, ReadOnlyMemory<byte> Context, ulong? Version, OperationTally Tally);
