using KvStore.Core.Links;

namespace KvStore.Core.AntiEntropy;

/// <summary>Size limits and timing of exchanges.</summary>
internal sealed record ExchangeOptions
{
    /// <summary>The delay before differing leaves are compared again. It lets writes that were in flight arrive.</summary>
    public TimeSpan SecondLookAfter { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The maximum number of tree nodes whose children one message requests. Each adds 128 bytes to the reply.</summary>
    public int NodesPerMessage { get; init; } = 64;

    /// <summary>The maximum number of leaves whose keys are compared in one pass through the partition.</summary>
    public int LeavesPerPage { get; init; } = 65_536;

    /// <summary>
    /// The maximum number of keys that either side examines for one message. Leaves with more keys are compared in several
    /// ranges.
    /// </summary>
    public int KeysPerMessage { get; init; } = 4_000;

    /// <summary>The maximum number of states that are read at once. A message takes several reads.</summary>
    public int StatesPerMessage { get; init; } = 32;

    /// <summary>The approximate limit on the bytes of states in one message. A larger state is sent alone.</summary>
    public long BytesPerMessage { get; init; } = 1L << 20;

    /// <summary>Limits a message of small states.</summary>
    internal int ReadsPerMessage { get; init; } = 64;

    /// <summary>An exchange moves one message in each round trip, so a distant peer gets larger ones.</summary>
    internal ExchangeOptions ForDistance(TimeSpan roundTrip, int maxScale)
    {
        var scale = LinkWindow.Scale(roundTrip, milliseconds: 20, maxScale);
        return this with
        {
            KeysPerMessage = KeysPerMessage * scale,
            BytesPerMessage = BytesPerMessage * scale,
            ReadsPerMessage = ReadsPerMessage * scale,
        };
    }
}
