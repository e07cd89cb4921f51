using KvStore.Storage.Format;

namespace KvStore.Storage.Manifests;

/// <summary>
/// One level of a <see cref="TableSet"/>, which states its order. Immutable, and shared by all sets until an edit changes it.
/// </summary>
internal sealed class TableLevel(int number, TableInfo[] tables)
{
    private static readonly Comparer<TableInfo> ByKey =
        Comparer<TableInfo>.Create((a, b) => InternalKey.Compare(a.Smallest, b.Smallest));

    private static readonly Comparer<TableInfo> NewestFirst = Comparer<TableInfo>.Create((a, b) =>
        b.LargestSequence != a.LargestSequence
            ? b.LargestSequence.CompareTo(a.LargestSequence)
            : b.Number.Value.CompareTo(a.Number.Value));

    internal TableInfo[] Tables { get; } = tables;

    internal long Bytes { get; } = tables.Sum(table => table.FileSize);

    internal long RawBytes { get; } = tables.Sum(table => table.RawBytes);

    internal bool HasRangeTombstones { get; } = tables.Any(table => table.RangeTombstones > 0);

    /// <summary>Returns the level after an edit.</summary>
    /// <exception cref="InvalidDataException">A removed table is not in the level, or an added one overlaps another.</exception>
    internal TableLevel With(ManifestEdit edit)
    {
        FileNumber[] removed = [.. edit.Removed.Where(entry => entry.Level == number).Select(entry => entry.Number)];
        TableInfo[] added = [.. edit.Added.Where(entry => entry.Level == number).Select(entry => entry.Table)];
        if (removed.Length == 0 && added.Length == 0)
            return this;

        List<TableInfo> next = Without(removed);
        Comparer<TableInfo> order = number == 0 ? NewestFirst : ByKey;
        foreach (TableInfo table in added.Order(order))
        {
            int found = next.BinarySearch(table, order);
            int at = found < 0 ? ~found : found;
            next.Insert(at, table);
            if (at > 0)
                RequireDisjoint(next[at - 1], table);
            if (at + 1 < next.Count)
                RequireDisjoint(table, next[at + 1]);
        }

        for (int i = 1; i < next.Count; i++)
            Invariant.Check(order.Compare(next[i - 1], next[i]) <= 0, "The tables of a level are in order.");
        return new TableLevel(number, [.. next]);
    }

    private List<TableInfo> Without(FileNumber[] removed)
    {
        HashSet<FileNumber> notFound = [.. removed];
        if (notFound.Count < removed.Length)
            throw new InvalidDataException($"a table of level {number} is removed twice");
        var kept = new List<TableInfo>(Tables.Length);
        foreach (TableInfo table in Tables)
        {
            bool isRemoved = notFound.Remove(table.Number);
            if (!isRemoved)
                kept.Add(table);
        }

        if (notFound.Count > 0)
            throw new InvalidDataException($"table {notFound.First()} is not in level {number}");
        return kept;
    }

    private void RequireDisjoint(TableInfo left, TableInfo right)
    {
        if (number > 0 && InternalKey.Compare(left.Largest, right.Smallest) >= 0)
            throw new InvalidDataException($"tables {left.Number} and {right.Number} of level {number} overlap");
    }
}
