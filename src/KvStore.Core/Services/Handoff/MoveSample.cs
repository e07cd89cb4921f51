namespace KvStore.Core.Handoff;

/// <summary>What a node knows of a running ring change at one moment.</summary>
/// <param name="At">The monotonic clock.</param>
/// <param name="Filled">The partitions whose new primaries have their data.</param>
/// <param name="Unfilled">The partitions that wait or are being filled.</param>
internal sealed record MoveSample(TimeSpan At, int Filled, int Unfilled)
{
    /// <summary>The sum of the transferred shares of the unfilled partitions whose images this node sends or receives.</summary>
    public double PartlyFilled { get; init; }

    /// <summary>The bytes of images since the node's start.</summary>
    public long BytesReceived { get; init; }

    /// <inheritdoc cref="BytesReceived"/>
    public long BytesSent { get; init; }
}
