namespace KvStore.Client;

/// <summary>
/// The values of a bucket, as objects of one type. A failed request throws <see cref="KvException"/>, and an invalid key or an
/// oversized value <see cref="ArgumentException"/>. Cancellation ends the wait, but a change may still be applied. Thread-safe.
/// </summary>
/// <typeparam name="T">The type of the values.</typeparam>
public interface IBucket<T>
{
    /// <summary>The bucket's name.</summary>
    string Name { get; }

    /// <summary>
    /// Returns a key's value with its siblings merged, or the default of <typeparamref name="T"/> if it has none.
    /// </summary>
    Task<T?> GetAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Like <see cref="GetAsync"/>, and also tells whether the key has a value.</summary>
    Task<(bool Found, T? Value)> TryGetAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Replaces a key's value.</summary>
    Task SetAsync(string key, T value, CancellationToken cancellationToken = default);

    /// <summary>Deletes a key. Returns whether it existed.</summary>
    Task<bool> DeleteAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Replaces a key's value with a function of it, atomically. Returns the new value.</summary>
    /// <param name="key">The key.</param>
    /// <param name="update">Receives the result of <see cref="GetAsync"/>. It runs again if the key changes.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<T> UpdateAsync(string key, Func<T?, T> update, CancellationToken cancellationToken = default);

    /// <summary>
    /// Reads and writes up to 4,096 keys atomically. It is faster if they share a hash tag, as <c>{bank}anna</c> and
    /// <c>{bank}ben</c> do. Below cluster version 5 they must.
    /// </summary>
    /// <param name="body">Runs again if a key that it has read has changed meanwhile. If it throws, nothing is written.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task TransactAsync(Func<IBucketTransaction<T>, Task> body, CancellationToken cancellationToken = default);

    /// <summary>
    /// Enumerates the keys in no particular order. It reads the names of all keys of the bucket, whatever the prefix. A key that
    /// exists throughout is returned exactly once, and one that was just deleted may be returned too.
    /// </summary>
    IAsyncEnumerable<string> ListKeysAsync(string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>
    /// Reports the changes of a key until the enumeration is canceled. The first event is <see cref="KeyChangeKind.LookAgain"/>.
    /// A program that reads the key after each event misses no lasting change. While no node answers, the watch waits.
    /// </summary>
    IAsyncEnumerable<KeyChange> WatchAsync(string key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(WatchAsync)}.");

    /// <summary>Like <see cref="WatchAsync"/>, for all keys that begin with a prefix.</summary>
    IAsyncEnumerable<KeyChange> WatchPrefixAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(WatchPrefixAsync)}.");
}
