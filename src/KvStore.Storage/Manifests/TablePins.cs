using KvStore.Storage.Format;

namespace KvStore.Storage.Manifests;

/// <summary>
/// Counts the users of each <see cref="TableSet"/>, and finds the tables that none of them needs. The sets are numbered, and a
/// table belongs to a range of those numbers, so no call visits the current tables. Owned by the <see cref="TableCatalog"/>.
/// Thread-safe.
/// <para>Invariants:
/// 1. The current set is pinned.
/// 2. A table is returned as unused once, as soon as no pinned set contains it.</para>
/// <para><c>TableSetSpec</c> checks the moment in 2, whose assertion would visit all tables.</para>
/// </summary>
internal sealed class TablePins(TableSet first, StoreHealth health)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TableSet, PinnedSet> _pinned = new() { [first] = new PinnedSet(0) };

    /// <summary>For each current table, the number of the first set that contained it.</summary>
    private readonly Dictionary<FileNumber, long> _addedIn = first.All.ToDictionary(table => table.Number, _ => 0L);

    private readonly Queue<RemovedTable> _removed = new();

    internal TableSet Current { get; private set; } = first;

    internal TableSet PinCurrent()
    {
        lock (_lock)
        {
            PinOf(Current).Users++;
            return Current;
        }
    }

    /// <summary>Adds a user to a set that is pinned already.</summary>
    internal void Pin(TableSet set)
    {
        lock (_lock)
            PinOf(set).Users++;
    }

    /// <summary>Makes the result of an edit current, and returns the tables that have become unused.</summary>
    internal IReadOnlyList<FileNumber> Advance(TableSet next, ManifestEdit edit)
    {
        lock (_lock)
        {
            TableSet former = Current;
            long formerNumber = PinOf(former).Number;

            // A table that moves to another level is both removed and added, and keeps its file.
            FileNumber[] added = [.. edit.Added.Select(entry => entry.Table.Number)];
            foreach (FileNumber table in edit.Removed.Select(entry => entry.Number).Except(added))
            {
                bool wasCurrent = _addedIn.Remove(table, out long firstSet);
                health.Check(wasCurrent, "A table is removed once.");
                _removed.Enqueue(new RemovedTable(table, firstSet, formerNumber));
            }

            foreach (FileNumber table in added)
                _addedIn.TryAdd(table, formerNumber + 1);
            _pinned.Add(next, new PinnedSet(formerNumber + 1));
            Current = next;
            return Unpin(former);
        }
    }

    /// <summary>Returns the tables that have become unused.</summary>
    internal IReadOnlyList<FileNumber> Unpin(TableSet set)
    {
        lock (_lock)
        {
            PinnedSet pinned = PinOf(set);
            pinned.Users--;
            if (pinned.Users > 0)
                return [];
            health.Check(set != Current, "The current set stays pinned.");
            _pinned.Remove(set);
            return TakeUnused();
        }
    }

    private PinnedSet PinOf(TableSet set)
    {
        PinnedSet? pinned = _pinned.GetValueOrDefault(set);
        health.Check(pinned is not null, "A set is used only while it is pinned.");
        return pinned;
    }

    private List<FileNumber> TakeUnused()
    {
        var unused = new List<FileNumber>();
        for (int left = _removed.Count; left > 0; left--)
        {
            RemovedTable table = _removed.Dequeue();
            if (_pinned.Values.Any(table.IsIn))
                _removed.Enqueue(table);
            else
                unused.Add(table.Number);
        }

        return unused;
    }

    private sealed class PinnedSet(long number)
    {
        internal long Number => number;

        internal int Users { get; set; } = 1;
    }

    private sealed record RemovedTable(FileNumber Number, long FirstSet, long LastSet)
    {
        internal bool IsIn(PinnedSet set) => set.Number >= FirstSet && set.Number <= LastSet;
    }
}
