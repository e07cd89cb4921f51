using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Images;

/// <summary>
/// The image of a key range at one moment, as a stream of bytes. Thread-safe: calls take turns.
/// <para>Invariant: it holds the memtables of that moment until <see cref="Prepare"/> ends, and the tables until it is disposed.
/// It needs no snapshot, because compactions do not change those.</para>
/// <para><see cref="TablePins"/> asserts the pin. <c>ReplaceSpec</c> checks the contents.</para>
/// </summary>
internal sealed class RangeExport : IDisposable
{
    private readonly Lock _lock = new();
    private readonly StoreContext _context;
    private readonly TableCatalog _catalog;
    private readonly ImageBuilder _builder;
    private readonly TableSet _tables;
    private readonly Action<IDisposable> _onDisposed;
    private ReadView? _view;
    private volatile ImageStream? _stream;
    private bool _isDisposed;

    /// <summary>Takes over the view.</summary>
    internal RangeExport(
        StoreContext context, TableCatalog catalog, ReadView view, ImageBuilder builder, Action<IDisposable> onDisposed)
    {
        _context = context;
        _catalog = catalog;
        _view = view;
        _builder = builder;
        _onDisposed = onDisposed;
        _tables = view.Tables;
        catalog.Pin(_tables);
    }

    /// <summary>The bytes of the image. Available after <see cref="Prepare"/>, and never blocks.</summary>
    internal long Length => Stream.Length;

    private ImageStream Stream => _stream ?? throw new InvalidOperationException("The image is not prepared.");

    /// <summary>Writes the tables that do not exist yet. It blocks on the disk, and may be called once.</summary>
    /// <param name="attachment">Up to 64 MiB, which the receiver gets as <see cref="RangeImport.Attachment"/>.</param>
    /// <exception cref="CorruptionException">A table is damaged, which is reported as by any read.</exception>
    /// <exception cref="DiskFullException">The disk has no room for the tables.</exception>
    internal void Prepare(ReadOnlyMemory<byte> attachment)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            ReadView view = _view ?? throw new InvalidOperationException("An image is prepared only once.");
            try
            {
                _stream = ImageStream.Open(_context.Files, _builder.Build(view), _builder.PathOf, attachment.Span, Report);
            }
            catch
            {
                _builder.DeleteWritten();
                throw;
            }
            finally
            {
                _view = null;
                view.Release();
            }
        }
    }

    /// <summary>Fills the target from an offset, and blocks on the disk. Returns fewer bytes only at the end.</summary>
    internal int Read(long offset, Span<byte> target)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return Stream.Read(offset, target);
        }
    }

    /// <summary>Reads all tables again, to learn whether the damage that a receiver has found is on this disk.</summary>
    /// <exception cref="CorruptionException">A table is damaged, which is reported as by any read.</exception>
    internal void Verify()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            Stream.Verify();
        }
    }

    /// <summary>Releases the tables, and interrupts <see cref="Prepare"/>. Closing the store does this too.</summary>
    public void Dispose()
    {
        _builder.Cancel();
        lock (_lock)
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
            _stream?.Dispose();
            _builder.DeleteWritten();
            _view?.Release();
            _view = null;
            _catalog.Unpin(_tables);
        }

        _onDisposed(this);
    }

    private void Report(FileNumber table, CorruptionException damage)
    {
        if (!_builder.HasWritten(table))
            _context.TableCache.Damage?.Add(table, damage);
    }
}
