using KvStore.Storage.Commits;
using KvStore.Storage.Compactions;
using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Images;

/// <summary>
/// Parses the stream of an image, in pieces of any size, and writes its tables. Owned by a <see cref="RangeImport"/>. Not
/// thread-safe, and unusable after an exception.
/// <para>Invariant: the disk space for the tables is claimed before the first is written, and released as they complete.</para>
/// <para>It is not asserted. <c>ImageDamageSpec</c> checks the space that an import leaves.</para>
/// </summary>
internal sealed class ImageReceiver(
    StoreContext context, TableCatalog catalog, BackgroundWork background, DiskSpace space, ImportedTables tables) : IDisposable
{
    private ImageFrame _frame = new();
    private ImageContents? _contents;
    private IncomingTable? _table;
    private long _offset;
    private long _claimedBytes;

    internal byte[]? Attachment { get; private set; }

    private bool IsComplete => Attachment is not null && tables.Tables.Count == _contents!.Tables.Count;

    private ImageTable NextTable => _contents!.Tables[tables.Tables.Count];

    /// <exception cref="CorruptionException">The image is damaged.</exception>
    /// <exception cref="DiskFullException">The disk has no room for it.</exception>
    internal void Take(ReadOnlySpan<byte> bytes)
    {
        try
        {
            while (!bytes.IsEmpty)
            {
                if (IsComplete)
                    throw new InvalidDataException("bytes follow its end");
                int taken = _table is null ? TakeOfFrame(bytes) : TakeOfTable(_table, bytes);
                _offset += taken;
                bytes = bytes[taken..];
            }
        }
        catch (Exception e) when (e is InvalidDataException or UnsupportedFormatException)
        {
            throw Damaged(e.Message);
        }
    }

    /// <exception cref="CorruptionException">The image is incomplete.</exception>
    internal void Finish()
    {
        if (!IsComplete)
            throw Damaged("it ends early");
    }

    public void Dispose()
    {
        _table?.Dispose();
        _table = null;
        Release(_claimedBytes);
    }

    private int TakeOfFrame(ReadOnlySpan<byte> bytes)
    {
        int taken = _frame.Take(bytes);
        if (_frame.Bytes is not { } frame)
            return taken;
        _frame = new ImageFrame();
        if (_contents is null)
            Begin(frame);
        else if (Attachment is null)
            Attachment = frame;
        else
            BeginTable(frame);
        return taken;
    }

    private void Begin(byte[] frame)
    {
        _contents = ImageContents.Decode(frame) ?? throw new InvalidDataException("it is not an image that this release reads");
        bool isOfRange = ByteOrder.Instance.Equals(_contents.Range.Begin, tables.Range.Begin)
            && ByteOrder.Instance.Equals(_contents.Range.End, tables.Range.End);
        if (!isOfRange)
            throw new InvalidDataException("it is the image of another key range");
        long bytes = _contents.TableBytes;
        lock (context.Gate)
        {
            // An import that filled the disk would make the store release its reserve, and refuse writes.
            if (bytes > 0 && !background.HasRoomFor(bytes))
                throw new DiskFullException("import", context.Directory, 28, $"no space for an image of {bytes} bytes");
            space.Claim(bytes);
            _claimedBytes = bytes;
        }
    }

    private void BeginTable(byte[] blockSizes)
    {
        IncomingTable.CheckSizes(NextTable, blockSizes);
        FileNumber number = catalog.NewNumber();
        _table = new IncomingTable(NextTable, blockSizes, tables.Create(number), number);
    }

    private int TakeOfTable(IncomingTable table, ReadOnlySpan<byte> bytes)
    {
        int taken = table.Take(bytes);
        if (!table.IsComplete)
            return taken;
        table.Dispose();
        _table = null;
        Release(NextTable.FileSize);
        tables.Add(NextTable.Level, table.Number);
        if (IsComplete)
            tables.CheckLevels();
        return taken;
    }

    private void Release(long bytes)
    {
        space.Release(bytes);
        _claimedBytes -= bytes;
    }

    private CorruptionException Damaged(string detail) => new($"The image for {context.Directory}", _offset, detail);
}
