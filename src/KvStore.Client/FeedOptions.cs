using KvStore.Core.Changes;

namespace KvStore.Client;

/// <summary>Where a reader of a change feed begins. Immutable.</summary>
public sealed record FeedOptions
{
    /// <summary>
    /// The name under which the cluster keeps the reader's position, with 1 to 128 bytes. Each account has its own names. Null
    /// if the application keeps the position itself.
    /// </summary>
    public string? Reader { get; init; }

    /// <summary>The <see cref="FeedBatch{T}.Position"/> after which to continue. It takes the place of a stored one.</summary>
    public string? Position { get; init; }

    /// <summary>Where to begin if there is no position.</summary>
    public FeedStart Start { get; init; }
}
