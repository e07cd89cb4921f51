namespace KvStore.Core.Health;

/// <summary>What a node does before it opens its ports. The node logs these texts, and kv up finds them in its log.</summary>
internal static class StartSteps
{
    /// <summary>Precedes a step.</summary>
    public const string StillStarting = "This node is still starting: ";

    public const string Restore = "it is restoring its data";

    public const string Data = "it is opening its data";

    public const string Discovery = "it is looking for the other nodes";

    public const string Ring = "it is reading or storing its ring";

    public const string Admission = "it is waiting to be admitted to the ring";

    public const string Partitions = "it is opening its partitions";

    /// <summary>Begins the warning that the node repeats every minute while its disk is full.</summary>
    public const string WaitsForSpace = "This node waits for disk space";
}
