using KvStore.Core.Identity;
using KvStore.Core.Rows;

namespace KvStore.Core.Strong;

/// <summary>
/// How far a bucket's registers have been imported into a partition, in the order of their keys. Its row is never deleted,
/// because it tells a restore which registers in a backup are obsolete.
/// </summary>
/// <param name="Last">The last imported key; none before the first page and after the last.</param>
/// <param name="IsDone">Whether all have been imported.</param>
internal readonly record struct ImportCursor(Key Last, bool IsDone)
{
    public static readonly ImportCursor Done = new(default, IsDone: true);

    public static ImportCursor Of(IRowReader rows, BucketRows bucket) =>
        !rows.TryGet(bucket.ImportCursor, out var last) ? default
        : last.IsEmpty ? Done
        : new ImportCursor(Key.Create(last), IsDone: false);

    public bool Covers(Key key) => IsDone || key <= Last;

    public void Write(RowDraft rows, BucketRows bucket) => rows.Put(bucket.ImportCursor, Last.Memory);
}
