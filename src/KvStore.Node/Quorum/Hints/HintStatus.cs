using KvStore.Core.Identity;

namespace KvStore.Node.Hints;

/// <summary>The status of the hints that one node stores, for operators.</summary>
/// <param name="Hints">The number of hints.</param>
/// <param name="Bytes">The total size of the states that they refer to.</param>
/// <param name="ByPrimary">The number of hints for each primary.</param>
/// <param name="Delivered">Deliveries confirmed since the start.</param>
/// <param name="GivenUp">Partitions left to anti-entropy since the start, because the hint window passed or a limit was
/// reached.</param>
/// <param name="TakingRate">The rate at which this node would accept hints from other nodes, in bytes per second.</param>
internal sealed record HintStatus(
    long Hints, long Bytes, IReadOnlyList<PendingHints> ByPrimary, long Delivered, long GivenUp, long TakingRate);

/// <summary>The number of pending hints for one primary.</summary>
internal sealed record PendingHints(NodeId Primary, int Hints);
