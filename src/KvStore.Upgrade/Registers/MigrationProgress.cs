using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Rows;

namespace KvStore.Upgrade.Registers;

/// <summary>Tells which registers of a bucket a partition's log has imported, and which are therefore obsolete.</summary>
internal sealed class MigrationProgress
{
    private const byte CursorArea = 0x01;

    private readonly IRowReader _rows;
    private readonly BucketRows _bucket;

    /// <summary>The key up to which all registers have been imported, or none.</summary>
    private readonly Key _last;

    public MigrationProgress(IRowReader rows, BucketDefinition bucket)
    {
        _rows = rows;
        _bucket = new BucketRows(bucket);
        if (!rows.TryGet([.. _bucket.All.Begin, CursorArea], out var cursor)) return;
        IsDone = cursor.IsEmpty;
        if (!IsDone) _last = Key.Create(cursor);
    }

    public bool IsDone { get; }

    /// <summary>A request has imported its key ahead of the cursor. The key may have been changed or deleted since.</summary>
    public bool HasImported(Key key) => IsDone || key <= _last || _rows.TryGet(_bucket.Record(key), out _);
}
