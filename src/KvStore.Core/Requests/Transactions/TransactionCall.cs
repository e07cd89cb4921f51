using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>The encoded commands of a transaction in one partition, and a key by which they are routed.</summary>
internal readonly record struct TransactionPart(BucketKey Key, ReadOnlyMemory<byte> Commands);

/// <summary>What follows the parts and reads of a <see cref="TransactionCall"/>.</summary>
internal enum CallEnding
{
    Commit,
    StayOpen,
    Abort,
}

/// <summary>
/// One request to a <see cref="TransactionCoordinator"/>. A MULTI is a single call. A command whose parts depend on each other's
/// replies makes several. The replies are those of the parts, followed by those of the reads.
/// </summary>
/// <param name="Parts">The parts to prepare, at most one for each partition. Each replaces the partition's earlier part.</param>
/// <param name="Reads">The parts that store nothing. They run once all others are prepared.</param>
/// <param name="Ending">What follows.</param>
internal sealed record TransactionCall(
    ImmutableArray<TransactionPart> Parts, ImmutableArray<TransactionPart> Reads, CallEnding Ending)
{
    /// <summary>Whether a key is probably reserved, so that trying all parts at once would waste writes.</summary>
    public bool IsContended { get; init; }

    /// <summary>Whether a rejected part leaves the transaction open. Its caller must then repeat the call, or abort.</summary>
    public bool SurvivesRejection { get; init; }

    /// <summary>Whether a commit is reported only after its parts, whose leaders announce its changes and messages.</summary>
    public bool AwaitsFinish { get; init; }

    /// <summary>The time to wait before its first steps.</summary>
    public TimeSpan Delay { get; init; }
}
