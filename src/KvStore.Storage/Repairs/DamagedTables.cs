using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Repairs;

/// <summary>The tables in which a read has failed since the store was opened, each with its first failure. Thread-safe.</summary>
internal sealed class DamagedTables(Action? onFound)
{
    private readonly Dictionary<FileNumber, CorruptionException> _found = [];

    internal void Add(FileNumber table, CorruptionException damage)
    {
        lock (_found)
        {
            if (!_found.TryAdd(table, damage))
                return;
        }

        onFound?.Invoke();
    }

    /// <summary>Forgets a table that no reader uses any more.</summary>
    internal void Remove(FileNumber table)
    {
        lock (_found)
            _found.Remove(table);
    }

    /// <summary>Returns the damaged tables of a set, those with newer entries first.</summary>
    internal List<(TableInfo Table, CorruptionException Damage)> In(TableSet tables)
    {
        lock (_found)
        {
            return _found.Count == 0
                ? []
                : [.. tables.All.Where(table => _found.ContainsKey(table.Number)).Select(table => (table, _found[table.Number]))];
        }
    }
}
