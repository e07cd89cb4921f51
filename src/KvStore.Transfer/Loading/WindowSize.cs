namespace KvStore.Transfer.Loading;

/// <summary>The most that a <see cref="RequestWindow{T}"/> has in flight.</summary>
/// <param name="Requests">The number of requests.</param>
/// <param name="Weight">The sum of their weights, in a unit that the caller chooses. A single request may exceed it.</param>
internal readonly record struct WindowSize(int Requests, long Weight = long.MaxValue)
{
    /// <summary>For keys that are weighed in bytes. It is well below what a connection to a node may queue.</summary>
    public static readonly WindowSize OfKeys = new(Requests: 256, Weight: 16 << 20);

    /// <summary>For batches of about a megabyte.</summary>
    public static readonly WindowSize OfLargeBatches = new(Requests: 4);
}
