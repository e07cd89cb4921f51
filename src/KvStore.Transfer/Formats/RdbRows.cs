using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Dumps;

namespace KvStore.Transfer.Formats;

/// <summary>
/// Reads the keys of an RDB file as rows. As in an export, an object is split into numbered rows, so it is never entirely in
/// memory.
/// </summary>
internal static class RdbRows
{
    public static bool IsRdb(Stream file)
    {
        var start = new byte[RdbFile.HeaderBytes];
        file.Position = 0;
        return RdbFile.VersionOf(start.AsSpan(0, file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false))) is not null;
    }

    public static IEnumerable<FileRow> Read(Stream file, ReadDiagnostics diagnostics)
    {
        diagnostics.Unit = "byte";
        file.Position = 0;
        var rdb = new RdbFile(buffer => file.ReadExactly(buffer.Span), file.Length);
        using var rows = rdb.Entries(diagnostics.Note).TakeWhile(_ => !diagnostics.IsFull)
            .SelectMany(entry => RowsOf(entry, diagnostics)).GetEnumerator();
        while (MoveNext()) yield return rows.Current;

        bool MoveNext()
        {
            try
            {
                return rows.MoveNext();
            }
            catch (RdbFormatException problem)
            {
                diagnostics.Mistake(rdb.Position, problem.Message);
                return false;
            }
        }
    }

    /// <summary>Returns an entry's rows. A rejection is known only at the end of the value, so the last row carries it.</summary>
    private static IEnumerable<FileRow> RowsOf(RdbEntry entry, ReadDiagnostics diagnostics)
    {
        var bucket = FileRow.BucketOf(entry.Database);
        var value = entry.Value;
        if (!Key.TryCreate(entry.Key, out var key, out var wrong))
        {
            diagnostics.Refuse(entry.Offset, wrong, ReadDiagnostics.NameOf(bucket, entry.Key.Span));
            yield break;
        }
        var whole = new FileRow(bucket, key, value.Bytes, entry.ExpiresAt)
        {
            Line = entry.Offset,
            Database = entry.Database,
            Type = value.Type,
        };
        FileRow? last = null;
        foreach (var row in whole.With(value.Members, FileRow.UsualBytes))
        {
            if (last is not null) yield return last;
            last = row with { Sibling = (last?.Sibling ?? 0) + 1 };
        }
        // Redis also treats an empty object as a missing key.
        if (last is not null || value.Type == ObjectType.Bytes || value.Refusal is not null)
            yield return (last ?? whole with { Type = ObjectType.Bytes }) with { Refusal = value.Refusal };
    }
}
