using KvStore.Storage.Compactions;
using KvStore.Storage.Format;

namespace KvStore.Storage.Ingestion;

/// <summary>
/// Writes sorted entries straight into a table, bypassing the commit log, the memtables and level 0, and adds that table to a key
/// range in which the store has nothing. Its methods block on the disk. Thread-safe.
/// <para>Invariants:
/// 1. No entry is visible before <see cref="TryCommit"/>. After a crash, the store has all entries or none.
/// 2. The entries have the sequence number that was visible at the start, so a later write of a key replaces its entry. A
///    snapshot at or after that number sees them once they are committed.</para>
/// <para>They span reads and crashes, so they are not asserted. <c>IngestionSpec</c> checks them.</para>
/// </summary>
internal sealed class TableIngestion(
    StoreContext context, TableInstaller installer, TableWriting writing, SequenceNumber sequence) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly byte[] _key = new byte[context.Options.MaxKeyBytes + InternalKey.TrailerSize];
    private int _keyLength;

    /// <summary>The finished table, while this object is responsible for its file.</summary>
    private TableInfo? _table;
    private bool _isFinished;

    /// <summary>Whether a table could be committed in an inclusive range: it has no entry, not even a tombstone.</summary>
    internal bool IsVacant(byte[] first, byte[] last) => installer.IsVacant(first, last, sequence);

    /// <summary>
    /// Whether the disk has room for more entries. If not, write them in the ordinary way, which a full disk refuses cleanly.
    /// </summary>
    internal bool HasRoom => installer.HasRoom;

    internal void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Limits.Check(context.Options, key.Length, value.Length);
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isFinished, this);
            if (key.SequenceCompareTo(_key.AsSpan(0, _keyLength)) <= 0)
                throw new ArgumentException("The keys of a table must ascend. This key was not added.", nameof(key));
            _keyLength = key.Length;
            writing.Add(_key.AsSpan(0, InternalKey.Write(_key, key, sequence, ValueKind.Put)), value);
        }
    }

    /// <summary>Ends the table, and makes its file durable.</summary>
    internal void Finish()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isFinished, this);
            _isFinished = true;
            _table = writing.Finish().SingleOrDefault();
        }
    }

    /// <summary>
    /// Adds the finished table to the store, durably. Returns false if its range is not vacant or the store has no room for it.
    /// The caller then writes the entries in the ordinary way.
    /// </summary>
    /// <param name="noticeKey">Gives the table its place in the commit log. The table's file name is durable under
    /// this key before the table is added, and the key is deleted afterwards. It must be outside the table's range.</param>
    /// <param name="before">Other writes that must be durable first. They may be made even if the table is not added.</param>
    internal bool TryCommit(byte[] noticeKey, WriteBatch before)
    {
        lock (_gate)
        {
            if (_table is not { } table)
                return false;
            // After an exception, the manifest may list the table. If it does not, the next start deletes the file.
            _table = null;
            if (installer.TryInstall(table, noticeKey, before))
                return true;
            _table = table;
            return false;
        }
    }

    /// <summary>Deletes the table, unless it was committed.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            TableInfo? unused = _table;
            _table = null;
            _isFinished = true;
            writing.Dispose();
            if (unused is not null)
                context.DeleteUnlisted(FileNames.Table(unused.Number));
        }
    }
}
