using KvStore.Core.Identity;

namespace KvStore.Core.Registers;

/// <summary>A request that changed a register, kept with its result so that a repetition changes nothing.</summary>
internal readonly record struct RecentRequest(RequestId Id, ulong Version)
{
    /// <summary>The reply, kept for retries; empty if it is not kept or can be derived from the request.</summary>
    public ReadOnlyMemory<byte> Answer { get; init; }
}
