namespace KvStore.Core.Placement;

/// <summary>The data that a recovery puts at risk.</summary>
/// <param name="Gone">The number of partitions with no surviving replica.</param>
/// <param name="Doubtful">The number of partitions with too few surviving replicas to guarantee every acknowledged write.</param>
internal readonly record struct RecoveryRisk(int Gone, int Doubtful);
