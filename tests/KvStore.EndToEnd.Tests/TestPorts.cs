namespace KvStore.EndToEnd;

/// <summary>
/// Assigns ports to test clusters. Each class has its own block, whose offset is added to all ports of its nodes, so that a
/// client left over from a failed test cannot reach another class's cluster.
/// <para>Invariants: (1) no two blocks share a port of any kind: a node's ports other than DynamoDB's are at least 1,030 apart,
/// and all blocks together span less; (2) all ports are below the kernel's ephemeral range, which starts at 32768.</para>
/// </summary>
internal static class TestPorts
{
    /// <summary>The block below this belongs to the stored cluster of an earlier release, whose ring fixes its ports.</summary>
    private const int First = 20_000;

    /// <summary>
    /// Up to eight nodes; <see cref="NodeGroup"/> puts proxies 10 above them. A DynamoDB port is 80 below its node's HTTP port,
    /// which with this size is in the unused upper half of another block's HTTP ports.
    /// </summary>
    private const int Block = 18;

    private static readonly string[] Owners =
    [
        nameof(SmokeSpec), nameof(RedisParitySpec), nameof(DotnetClientSpec), nameof(DurabilitySpec), nameof(RingChangeSpec),
        nameof(ClusterClientsSpec), nameof(RealDataSpec), nameof(ChangeUnderLoadSpec), nameof(KilledUnderLoadSpec),
        nameof(NetworkPartitionSpec), nameof(RefusedStartSpec), nameof(OneNode), nameof(ThreeNodes), nameof(BucketsSpec),
        nameof(RecoverSpec), nameof(RealClientsSpec), nameof(HostileClientsSpec), nameof(HealingSpec), nameof(OldestNodeSpec),
        nameof(StrongBucketSpec), nameof(RequestAccountingSpec), nameof(StoppedNodeSpec), nameof(DatabasesSpec), nameof(TlsSpec),
        nameof(SecuredListenersSpec), nameof(ConsoleSpec), nameof(LateHandshakeSpec), nameof(GrowingClusterSpec),
        nameof(RestartSpec), nameof(ForeignServerSpec), nameof(TerminalSpec), nameof(SilentUnderLoadSpec), nameof(PageSpec),
        nameof(LocksAndCountersSpec), nameof(BackupSpec), nameof(RestoreSpec), nameof(ExportAndImportSpec),
        nameof(RollingUpgradeSpec), nameof(TypeProgramsSpec), nameof(SecuredBackupSpec), nameof(InterruptedJoinSpec),
        nameof(MemoryBudgetSpec), nameof(StrongTransactionsSpec), nameof(StrongMigrationSpec), nameof(BankSpec),
        nameof(SentinelClientsSpec), nameof(HealthChecksSpec),
        nameof(TableExportSpec), nameof(TableTransactionsSpec), nameof(LogKeepingSpec), nameof(DisastersSpec),
        nameof(JobQueuesSpec), nameof(RotationSpec), nameof(DynamoDbProgramsSpec), nameof(DynamoDbPortsSpec),
        nameof(OrchestratorSpec),
    ];

    /// <param name="spec">The class whose tests use the block, one at a time.</param>
    public static int OffsetOf(string spec)
    {
        var index = Array.IndexOf(Owners, spec);
        Assert.True(
            index >= 0 && (Owners.Length + 1) * Block <= 1_030,
            $"{spec} has no block of ports: give it one in {nameof(TestPorts)}");
        return First + index * Block;
    }
}
