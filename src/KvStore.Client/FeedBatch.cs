namespace KvStore.Client;

/// <summary>Consecutive events of a change feed.</summary>
/// <typeparam name="T">The type of the bucket's values.</typeparam>
/// <param name="events">The events.</param>
/// <param name="position">The position that follows them.</param>
/// <param name="commit">Stores the position; null for a reader without a name.</param>
public sealed class FeedBatch<T>(
    IReadOnlyList<FeedEvent<T>> events, string position, Func<CancellationToken, Task>? commit = null)
{
    /// <summary>The events, in the order in which to apply them. A batch without events only moves the position.</summary>
    public IReadOnlyList<FeedEvent<T>> Events => events;

    /// <summary>The position that follows the events, for <see cref="FeedOptions.Position"/>.</summary>
    public string Position => position;

    /// <summary>Whether the reader has caught up: the snapshot is done, and the nodes had no further changes.</summary>
    public bool IsCurrent { get; init; }

    /// <summary>Stores the position under the reader's name. Call it once the events have been applied.</summary>
    /// <exception cref="InvalidOperationException">The reader has no name.</exception>
    /// <exception cref="KvException">Another reader with the same name has moved the position.</exception>
    public Task CommitAsync(CancellationToken cancellationToken = default) => commit?.Invoke(cancellationToken)
        ?? throw new InvalidOperationException("The reader has no name. Nothing was stored. Set FeedOptions.Reader.");
}
