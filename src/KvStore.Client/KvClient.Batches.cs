using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Transport;

namespace KvStore.Client;

/// <summary>
/// Operations on many keys. Each key is a separate request, sent to its own primaries in parallel with the others. The keys may
/// be in any partitions, and some may fail while others succeed.
/// </summary>
public sealed partial class KvClient
{
    /// <summary>The maximum number of keys in one batch.</summary>
    public const int MaxBatch = 1000;

    /// <summary>Reads several keys.</summary>
    /// <param name="keys">At most <see cref="MaxBatch"/> keys. A duplicate is read once.</param>
    /// <param name="options">The options for each read; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait. The reads continue, and change nothing.</param>
    /// <returns>A result for each key.</returns>
    /// <exception cref="ArgumentException">There are too many keys, or one is empty. Nothing was sent.</exception>
    public Task<IReadOnlyDictionary<Key, ReadResult>> GetManyAsync(
        IEnumerable<Key> keys, GetOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(keys);
        return Each(keys.Distinct(), nameof(keys), key => key, key => GetAsync(key, options, cancellationToken));
    }

    /// <summary>
    /// Writes several values, each as <see cref="OverwriteAsync(Key, ReadOnlyMemory{byte}, PutOptions?, CancellationToken)"/>
    /// does.
    /// </summary>
    /// <param name="values">At most <see cref="MaxBatch"/>, each key once.</param>
    /// <param name="options">The options for each write; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait. The writes may still be applied.</param>
    /// <returns>A result for each key. A failed write does not undo the others.</returns>
    /// <exception cref="ArgumentException">There are too many keys, a key is duplicated, or a key or value is too large. Nothing
    /// was sent.</exception>
    public Task<IReadOnlyDictionary<Key, WriteResult>> OverwriteManyAsync(
        IEnumerable<KeyValuePair<Key, ReadOnlyMemory<byte>>> values, PutOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(values);
        var checkedValues = values
            .Select(entry => KeyValuePair.Create(entry.Key, Checked(entry.Value, nameof(values))))
            .ToList();
        if (checkedValues.DistinctBy(entry => entry.Key).Count() < checkedValues.Count)
            throw new ArgumentException("The batch contains the same key twice. Nothing was written.", nameof(values));
        return Each(
            checkedValues, nameof(values), entry => entry.Key,
            entry => Write(entry.Key, entry.Value, WriteMode.Overwrite, CausalToken.None, options, cancellationToken));
    }

    internal static void CheckBatchSize(int keys, string parameter)
    {
        if (keys > MaxBatch)
            throw new ArgumentException(
                $"A batch has at most {MaxBatch} keys; this one has {keys}. Nothing was sent.", parameter);
    }

    private static Task<IReadOnlyDictionary<Key, TResult>> Each<TItem, TResult>(
        IEnumerable<TItem> items, string parameter, Func<TItem, Key> keyOf, Func<TItem, Task<TResult>> request)
    {
        return CallerContext.Without(Done);

        async Task<IReadOnlyDictionary<Key, TResult>> Done()
        {
            var all = items.ToList();
            CheckBatchSize(all.Count, parameter);
            if (all.Exists(item => keyOf(item).IsNone))
                throw new ArgumentException(
                    $"A key has 1 to {Key.MaxLength} bytes; one of these has none. Nothing was sent.", parameter);
            var results = await Task.WhenAll(all.Select(request));
            return all.Zip(results).ToDictionary(pair => keyOf(pair.First), pair => pair.Second);
        }
    }
}
