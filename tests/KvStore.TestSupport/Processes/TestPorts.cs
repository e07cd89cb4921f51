namespace KvStore.TestSupport.Processes;

/// <summary>
/// Assigns ports to test clusters. Each class gets the next block, whose offset is added to all ports of its nodes. A block is
/// reused only after all others, so that a client left over from a failed test does not reach the next clusters. Thread-safe.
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

    private const int Blocks = (1_030 / Block) - 1;

    private static readonly List<string> Owners = [];

    /// <param name="spec">The class whose tests use the block, one at a time.</param>
    public static int OffsetOf(string spec)
    {
        lock (Owners)
        {
            if (!Owners.Contains(spec)) Owners.Add(spec);
            // Each run begins at another block, because a run that was killed may have left nodes behind.
            return First + ((Environment.ProcessId + Owners.IndexOf(spec)) % Blocks * Block);
        }
    }
}
