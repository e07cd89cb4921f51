using KvStore.Storage.Format;
using KvStore.Storage.Manifests;
using KvStore.Storage.Memory;

namespace KvStore.Storage;

/// <summary>
/// Owns the memtables and hands out <see cref="ReadView"/>s. Changes happen under the store's gate; taking a view takes no lock.
/// </summary>
internal sealed class StoreViews
{
    private readonly StoreContext _context;
    private readonly TableCatalog _catalog;
    private readonly List<MemTable> _immutables;
    private ReadView? _view;
    private int _published;

    /// <param name="context">The store.</param>
    /// <param name="catalog">Supplies the tables.</param>
    /// <param name="immutables">Full memtables, oldest first.</param>
    /// <param name="active">The memtable that takes writes.</param>
    internal StoreViews(StoreContext context, TableCatalog catalog, List<MemTable> immutables, MemTable active)
    {
        _context = context;
        _catalog = catalog;
        _immutables = immutables;
        Active = active;
        lock (context.Gate)
            Publish();
    }

    internal MemTable Active { get; private set; }

    internal int ImmutableCount => _immutables.Count;

    /// <summary>The bytes of the memtables that wait for their flush.</summary>
    internal long ImmutableBytes => _immutables.Sum(table => table.UsedBytes);

    /// <summary>
    /// Whether any view is still referenced. After <see cref="Close"/>, only reads and iterators hold views, and their number
    /// only falls.
    /// </summary>
    internal bool AnyHeld => Volatile.Read(ref _published) > 0;

    internal MemTable? OldestImmutable => _immutables.Count > 0 ? _immutables[0] : null;

    internal long MemoryBytes => Active.ReservedBytes + _immutables.Sum(table => table.ReservedBytes);

    /// <summary>The approximate size of all data, or 0 once closed. Reading it never waits for the disk.</summary>
    internal long UncompressedBytes => Volatile.Read(ref _view) is { } view
        ? view.Immutables.Append(view.Active).Sum(table => table.ReservedBytes) + view.Tables.All.Sum(table => table.RawBytes)
        : 0;

    /// <summary>Acquires the newest view, which the caller must release.</summary>
    internal ReadView Take()
    {
        while (true)
        {
            ReadView view = Volatile.Read(ref _view) ?? throw new ObjectDisposedException(nameof(LsmStore));
            if (view.TryHold())
                return view;
        }
    }

    internal void Rotate(MemTable next)
    {
        _context.CheckGate();
        _immutables.Add(Active);
        Active = next;
        Publish();
    }

    /// <summary>The first segment that is needed once the oldest immutable memtable is in a table.</summary>
    internal FileNumber FirstLogAfterOldest() => _immutables.Count > 1 ? _immutables[1].Log : Active.Log;

    internal bool Contains(MemTable table) => table == Active || _immutables.Contains(table);

    internal void DropOldest()
    {
        _context.CheckGate();
        MemTable flushed = _immutables[0];
        _immutables.RemoveAt(0);
        Publish();
        flushed.Release();
    }

    /// <summary>Publishes a view of the current state for later reads.</summary>
    internal void Publish()
    {
        _context.CheckGate();
        MemTable[] newestFirst = [.. Enumerable.Reverse(_immutables)];
        Active.Hold();
        foreach (MemTable table in newestFirst)
            table.Hold();
        var view = new ReadView(Active, newestFirst, _catalog.PinCurrent(), Released);
        Interlocked.Increment(ref _published);
        ReadView? former = _view;
        Volatile.Write(ref _view, view);
        former?.Release();
    }

    /// <summary>Stops handing out views. Those already held stay valid until they are released.</summary>
    internal void Close()
    {
        _context.CheckGate();
        ReadView? last = _view;
        Volatile.Write(ref _view, null);
        last?.Release();
        Active.Release();
        foreach (MemTable table in _immutables)
            table.Release();
        _immutables.Clear();
    }

    private void Released(ReadView view)
    {
        view.Active.Release();
        foreach (MemTable table in view.Immutables)
            table.Release();
        _catalog.Unpin(view.Tables);
        Interlocked.Decrement(ref _published);
    }
}
