using System.Diagnostics.CodeAnalysis;

namespace KvStore.Client;

/// <summary>
/// The values of a bucket, as objects of one type. A failed request throws <see cref="KvException"/>, and an invalid key or an
/// oversized value <see cref="ArgumentException"/>. Cancellation ends the wait, but a change may still be applied. Thread-safe.
/// </summary>
/// <typeparam name="T">The type of the values.</typeparam>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter.")]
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

    /// <summary>
    /// Reads several keys in parallel, and returns those that have a value. The result is not a snapshot: another client can
    /// write between the reads. If one read fails, the call throws.
    /// </summary>
    /// <param name="keys">At most <see cref="KvClient.MaxBatch"/> keys. A duplicate is read once.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    async Task<IReadOnlyDictionary<string, T>> GetManyAsync(
        IEnumerable<string> keys, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(keys);
        var values = new Dictionary<string, T>();
        foreach (var key in keys.Distinct())
        {
            var (found, value) = await TryGetAsync(key, cancellationToken);
            if (found) values[key] = value!;
        }
        return values;
    }

    /// <summary>
    /// Replaces a key's value and its expiry. The key then has <see cref="BucketOptions{T}.TimeToLive"/>, or else the bucket's
    /// time to live, or else no expiry.
    /// </summary>
    Task SetAsync(string key, T value, CancellationToken cancellationToken = default);

    /// <summary>Replaces a key's value, and sets or keeps its expiry.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiry">A <see cref="TimeSpan"/>, a <see cref="DateTimeOffset"/> or <see cref="KeyExpiry.Keep"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task SetAsync(string key, T value, KeyExpiry expiry, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this, "SetAsync with an expiry");

    /// <summary>Reads a value in order to change it with <see cref="WriteAsync"/>.</summary>
    /// <exception cref="InvalidOperationException">The handle has no <see cref="BucketOptions{T}.Merge"/>.</exception>
    Task<Versioned<T>> ReadAsync(string key, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <summary>
    /// Replaces exactly what a read has returned. A value that another client has written since stays as a sibling, and later
    /// reads merge the two. It needs a quorum, which may include fallbacks, but no majority of the key's replicas.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="context">The <see cref="Versioned{T}.Context"/> of the read.</param>
    /// <param name="expiry">A <see cref="TimeSpan"/> or a <see cref="DateTimeOffset"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="InvalidOperationException">The handle has no <see cref="BucketOptions{T}.Merge"/>.</exception>
    Task WriteAsync(
        string key, T value, CausalToken context, KeyExpiry expiry = default, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <summary>
    /// Adds to an integer unless the result would be out of bounds, atomically and in one request. A missing key counts as 0.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="amount">The amount to add; may be negative.</param>
    /// <param name="options">The bounds, and the expiry of a new key; null for none.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="NotSupportedException"><typeparamref name="T"/> is neither <c>int</c> nor <c>long</c>, or the handle
    /// has a serializer of its own.</exception>
    Task<IncrementOutcome> IncrementAsync(
        string key, long amount = 1, IncrementOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <summary>Deletes a key. Returns whether it existed.</summary>
    Task<bool> DeleteAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>
    /// Replaces a key's value with a function of it, atomically. Returns the new value. It also replaces the key's expiry, as
    /// <see cref="SetAsync(string, T, CancellationToken)"/> does. To keep the expiry, pass <see cref="KeyExpiry.Keep"/>.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="update">Receives the result of <see cref="GetAsync"/>. It runs again if the key changes.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<T> UpdateAsync(string key, Func<T?, T> update, CancellationToken cancellationToken = default);

    /// <summary>Replaces a key's value with a function of it, and sets or keeps its expiry, atomically.</summary>
    /// <param name="key">The key.</param>
    /// <param name="update">Receives the result of <see cref="GetAsync"/>. It runs again if the key changes.</param>
    /// <param name="expiry">A <see cref="TimeSpan"/>, a <see cref="DateTimeOffset"/> or <see cref="KeyExpiry.Keep"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The new value.</returns>
    Task<T> UpdateAsync(string key, Func<T?, T> update, KeyExpiry expiry, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this, "UpdateAsync with an expiry");

    /// <summary>
    /// Reads and writes up to 4,096 keys atomically. It is faster if they share a hash tag, as <c>{bank}anna</c> and
    /// <c>{bank}ben</c> do.
    /// </summary>
    /// <param name="body">Runs again if a key that it has read has changed meanwhile. If it throws, nothing is written.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task TransactAsync(Func<IBucketTransaction<T>, Task> body, CancellationToken cancellationToken = default);

    /// <summary>
    /// Enumerates the keys in no particular order. It reads the names of all keys of the bucket, unless the prefix has a whole
    /// hash tag. A key that exists throughout is returned exactly once, and one that was just deleted may be returned too.
    /// </summary>
    /// <exception cref="KvException">A key with the prefix is not UTF-8 text, or the keys could not be read.</exception>
    IAsyncEnumerable<string> ListKeysAsync(string prefix = "", CancellationToken cancellationToken = default);

    /// <summary>Returns one page of what <see cref="ListKeysAsync"/> enumerates, optionally with the values.</summary>
    /// <exception cref="KvException">A key is not UTF-8 text, a value has another type, or a read has failed.</exception>
    Task<BucketPage<T>> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <summary>
    /// Reports the changes of a key until the enumeration is canceled. The first event is <see cref="KeyChangeKind.LookAgain"/>.
    /// A program that reads the key after each event misses no lasting change. While no node answers, the watch waits.
    /// </summary>
    IAsyncEnumerable<KeyChange> WatchAsync(string key, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <summary>Like <see cref="WatchAsync"/>, for all keys that begin with a prefix.</summary>
    IAsyncEnumerable<KeyChange> WatchPrefixAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);

    /// <summary>
    /// Reads the bucket's change feed until the enumeration is canceled. It reports the latest state of each changed key at least
    /// once. A new reader first gets all keys. While the cluster cannot answer, the enumeration waits.
    /// </summary>
    /// <param name="reader">The name under which <see cref="FeedBatch{T}.CommitAsync"/> stores the position.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <exception cref="KvException">The bucket has no change feed, or the account may not read all its keys.</exception>
    IAsyncEnumerable<FeedBatch<T>> ReadChangesAsync(string reader, CancellationToken cancellationToken = default) =>
        ReadChangesAsync(new FeedOptions { Reader = reader }, cancellationToken);

    /// <summary>Like <see cref="ReadChangesAsync(string, CancellationToken)"/>, with a choice of where to begin.</summary>
    IAsyncEnumerable<FeedBatch<T>> ReadChangesAsync(FeedOptions options, CancellationToken cancellationToken = default) =>
        throw NotImplementedMember.Of(this);
}
