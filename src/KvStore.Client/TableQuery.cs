namespace KvStore.Client;

/// <summary>The options of <see cref="ITable{T}.QueryAsync"/> and <see cref="ITable{T}.ScanAsync"/>. Immutable.</summary>
public sealed record TableQuery
{
    /// <summary>The index to read; null for the table. A global index receives a change shortly after the table.</summary>
    public string? Index { get; init; }

    /// <summary>The most items in a page. A page also ends after about 1 MB.</summary>
    public int Limit { get; init; } = 100;

    /// <summary>The <see cref="TablePage{T}.Cursor"/> of the previous page; null for the first page.</summary>
    public string? Cursor { get; init; }

    /// <summary>Whether a query begins with the highest sort key.</summary>
    public bool IsDescending { get; init; }

    /// <summary>A condition that the items must meet; null for none. It is applied after the limit.</summary>
    public FormattableString? Filter { get; init; }
}

/// <summary>A page of a table's items. Immutable.</summary>
/// <typeparam name="T">The type of the items.</typeparam>
public sealed record TablePage<T>
{
    /// <summary>The items. There can be none, even if another page follows.</summary>
    public IReadOnlyList<T> Items { get; init; } = [];

    /// <summary>The start of the next page; null if this is the last. Any client of the cluster can use it.</summary>
    public string? Cursor { get; init; }
}
