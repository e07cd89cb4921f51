namespace KvStore.Cli.Demo;

/// <summary>How often each of the three mechanisms has updated a stale replica.</summary>
internal readonly record struct RepairCounts(long HintsDelivered, int ReadRepairs, long AntiEntropyKeys)
{
    public bool AreOnlyHints => HintsDelivered > 0 && ReadRepairs == 0 && AntiEntropyKeys == 0;

    public RepairCounts Plus(RepairCounts other) => new(
        HintsDelivered + other.HintsDelivered, ReadRepairs + other.ReadRepairs, AntiEntropyKeys + other.AntiEntropyKeys);

    public RepairCounts Since(RepairCounts earlier) => new(
        HintsDelivered - earlier.HintsDelivered, ReadRepairs - earlier.ReadRepairs, AntiEntropyKeys - earlier.AntiEntropyKeys);

    public override string ToString() =>
        $"Hints delivered: {HintsDelivered}. Read repairs: {ReadRepairs}. Anti-entropy repairs: {AntiEntropyKeys}.";
}
