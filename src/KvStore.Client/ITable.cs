namespace KvStore.Client;

/// <summary>
/// A table whose items are documents of one type, with an attribute for each JSON property. DynamoDB's clients see the same
/// items. A failed request throws <see cref="KvException"/>. Thread-safe.
/// <para>Conditions and updates are interpolated strings in DynamoDB's expression syntax, such as <c>$"Stock >= {count}"</c>.
/// The values in braces are sent apart from the text, so they cannot change its meaning.</para>
/// </summary>
/// <typeparam name="T">The type of the items.</typeparam>
public interface ITable<T>
    where T : class
{
    /// <summary>The table's name.</summary>
    string Name { get; }

    /// <summary>
    /// Creates the table unless it exists, adds the indexes that it lacks, and waits until they are filled. Any number of
    /// programs may call it at the same time.
    /// </summary>
    /// <param name="schema">The keys of the table and its indexes.</param>
    /// <param name="cancellationToken">Cancels the wait. The table or an index may still be created.</param>
    /// <exception cref="KvException">The table or an index exists with other keys, or could not be created.</exception>
    Task EnsureAsync(TableSchema schema, CancellationToken cancellationToken = default);

    /// <summary>Returns the current item with a key, or null if there is none.</summary>
    Task<T?> GetAsync(TableKey key, CancellationToken cancellationToken = default);

    /// <summary>Writes an item, which replaces all attributes of any item with its key.</summary>
    Task PutAsync(T item, CancellationToken cancellationToken = default);

    /// <summary>Writes an item if none has its key, and returns whether it did.</summary>
    Task<bool> TryAddAsync(T item, CancellationToken cancellationToken = default);

    /// <summary>Writes an item if the stored one meets a condition, and returns whether it did.</summary>
    /// <param name="item">The new item.</param>
    /// <param name="condition">For example, <c>$"Version = {version}"</c>. A missing item has no attributes.</param>
    /// <param name="cancellationToken">Cancels the wait. The write may still be applied.</param>
    Task<bool> PutIfAsync(T item, FormattableString condition, CancellationToken cancellationToken = default);

    /// <summary>Changes attributes of an item atomically, and returns the new item.</summary>
    /// <param name="key">The item's key.</param>
    /// <param name="update">For example, <c>$"SET Stock = Stock - {count}"</c>.</param>
    /// <param name="condition">What the stored item must meet; null for nothing.</param>
    /// <param name="cancellationToken">Cancels the wait. The write may still be applied.</param>
    /// <returns>Null if the item does not exist or does not meet the condition. Nothing was changed then.</returns>
    Task<T?> UpdateAsync(
        TableKey key, FormattableString update, FormattableString? condition = null,
        CancellationToken cancellationToken = default);

    /// <summary>Deletes an item. Returns false if it does not exist or does not meet the condition.</summary>
    Task<bool> DeleteAsync(TableKey key, FormattableString? condition = null, CancellationToken cancellationToken = default);

    /// <summary>Returns a page of the items with one partition key, in the order of their sort keys.</summary>
    /// <param name="keys">For example, <c>$"Customer = {name} AND Number > {10}"</c>.</param>
    /// <param name="options">The index, limit, cursor, order and filter; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<TablePage<T>> QueryAsync(
        FormattableString keys, TableQuery? options = null, CancellationToken cancellationToken = default);

    /// <summary>Returns a page of all items, in no particular order.</summary>
    Task<TablePage<T>> ScanAsync(TableQuery? options = null, CancellationToken cancellationToken = default);
}
