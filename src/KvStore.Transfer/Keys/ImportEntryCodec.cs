using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Transfer.Formats;

namespace KvStore.Transfer.Keys;

/// <summary>Encodes the key and rows of an <see cref="ImportEntry"/> for a temporary file.</summary>
internal static class ImportEntryCodec
{
    public static ReadOnlyMemory<byte> Encode(ImportEntry entry)
    {
        var fields = new FieldBuffer((int)entry.Bytes + entry.Rows[0].Key.Length + 64);
        fields.Bytes(entry.Rows[0].Key.Span);
        fields.Count(entry.Rows.Count);
        foreach (var row in entry.Rows)
        {
            fields.Count(row.Members.Count);
            foreach (var member in row.Members)
            {
                fields.Bytes(member.Name.Span);
                fields.Bytes(member.Value.Span);
                fields.Count(member.ExpiresAt);
            }
            fields.Bytes(row.Value.Span);
            fields.Count(row.ExpiresAt);
            fields.Count((int)row.Type);
            fields.Count(row.Line);
            fields.Count(row.IsPermanent ? 1 : 0);
        }
        return fields.Written;
    }

    public static ImportEntry Decode(BucketName bucket, ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        var key = fields.Key();
        var rows = new FileRow[fields.Items()];
        for (var i = 0; i < rows.Length; i++)
        {
            var members = new Member[fields.Items()];
            for (var m = 0; m < members.Length; m++)
                members[m] = new Member(fields.Bytes(), fields.Bytes()) { ExpiresAt = (long)fields.Number() };
            rows[i] = new FileRow(bucket, key, fields.Bytes(), (long)fields.Number())
            {
                Members = members, Type = (ObjectType)fields.Count(), Line = fields.Count(), IsPermanent = fields.Count() == 1,
            };
        }
        return new ImportEntry(bucket, rows);
    }
}
