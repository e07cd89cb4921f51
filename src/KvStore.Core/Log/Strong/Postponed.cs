using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Strong;

/// <summary>
/// The answer of a function that has done nothing yet: a value has expired by this node's clock, and the other primaries' clocks
/// are not known. The driver submits its call again.
/// </summary>
internal sealed record Postponed : LogAnswer
{
    public static readonly Postponed Instance = new();
}
