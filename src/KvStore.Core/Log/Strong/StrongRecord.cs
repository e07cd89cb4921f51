using KvStore.Core.Binary;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;

namespace KvStore.Core.Strong;

/// <summary>The content of a strong key. The default is an absent key that was never written.</summary>
/// <param name="Version">Increases with each change, including a delete or an expiry.</param>
/// <param name="Exists">Whether there is a value.</param>
/// <param name="Bytes">The value of a string.</param>
/// <param name="ExpiresAt">The expiry, in milliseconds since 1970 (UTC); 0 for never.</param>
internal readonly record struct StrongValue(ulong Version, bool Exists, ReadOnlyMemory<byte> Bytes = default, long ExpiresAt = 0)
{
    /// <summary>The members of an object (at least one); null for a string.</summary>
    public Members? Members { get; init; }

    /// <summary>The mark of a <see cref="Calls.RestoredPart"/>, or a <see cref="StrongCollectionId"/>.</summary>
    public RequestId RestoreMark { get; init; }

    /// <summary>The length of a string that is in a row of its own, while <see cref="Bytes"/> is empty.</summary>
    public int OmittedBytes { get; init; }

    public ObjectType Type => Members?.Type ?? ObjectType.Bytes;

    /// <summary>The size of the string or of all members.</summary>
    public long Size => Members?.Bytes ?? (Bytes.Length + OmittedBytes);

    /// <summary>The expiry, or that of a hash's last field if it is earlier; 0 for never.</summary>
    public long EndsAt => ExpiryTimes.Earlier(ExpiresAt, Members?.EndsAt ?? 0);

    public bool IsExpiredAt(long time)
    {
        var end = EndsAt;
        return end != 0 && end <= time;
    }

    /// <summary>Returns the value with the string that its record has omitted, if any.</summary>
    /// <exception cref="RowsUnavailableException">The string's row is missing, or has another length.</exception>
    public StrongValue WithString(IRowReader rows, BucketRows bucket, Key key)
    {
        if (OmittedBytes == 0) return this;
        return rows.TryGet(bucket.LargeString(key), out var bytes) && bytes.Length == OmittedBytes
            ? this with { Bytes = bytes, OmittedBytes = 0 }
            : throw new RowsUnavailableException(RowsProblem.Damaged);
    }
}

/// <summary>
/// The row of a strong key. A deleted key keeps a record without a value, a tombstone, for its version and its recent replies.
/// docs/internals/formats/partition-log.md has the grammar.
/// </summary>
internal readonly record struct StrongRecord(StrongValue Value, RecentReplies Replies)
{
    private enum Form
    {
        Tombstone = 0,
        String = 1,
        SmallObject = 2,
        LargeObject = 3,

        /// <summary>A large stream, or a large hash in which a field has an expiry.</summary>
        ExtendedObject = 4,

        /// <summary>A string of which the record has only the length.</summary>
        LargeString = 5,
    }

    /// <summary>The time at which the sweep expires the value or removes the tombstone; 0 for never.</summary>
    public long DueAt => Value.Exists ? Value.EndsAt : Replies.ChangedAt + RecentReplies.WindowMilliseconds;

    /// <param name="bytes">The row's value, whose memory the result shares.</param>
    /// <param name="open">Opens the cells of a large object on its pages.</param>
    /// <exception cref="RowsUnavailableException">The bytes are malformed.</exception>
    public static StrongRecord Decode(ReadOnlyMemory<byte> bytes, Func<CellMap, CellMap>? open = null)
    {
        var reader = new FieldReader(bytes);
        var value = ReadValue(ref reader, open);
        var replies = RecentReplies.Read(ref reader);
        return reader.IsDone ? new StrongRecord(value, replies) : throw new RowsUnavailableException(RowsProblem.Damaged);
    }

    /// <summary>Decodes a record that holds a string, without its replies. Returns null for any other record.</summary>
    public static StrongValue? StringIn(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span is not [(byte)Form.String, ..]) return null;
        var reader = new FieldReader(bytes);
        var value = ReadValue(ref reader, open: null);
        return reader.IsValid ? value : null;
    }

    /// <summary>Returns the length of the large string if a row is such a record. Any other row gives any number.</summary>
    public static int OmittedBytesIn(ReadOnlyMemory<byte> row)
    {
        if (row.Span is not [(byte)Form.LargeString, ..]) return 0;
        var reader = new FieldReader(row);
        return ReadValue(ref reader, open: null).OmittedBytes;
    }

    private static StrongValue ReadValue(ref FieldReader reader, Func<CellMap, CellMap>? open)
    {
        var form = (Form)reader.Count((int)Form.LargeString);
        var value = new StrongValue(reader.Number(), form != Form.Tombstone, ExpiresAt: reader.Time());
        if (form == Form.String) value = value with { Bytes = reader.Bytes() };
        else if (form == Form.LargeString) value = value with { OmittedBytes = (int)reader.Count(int.MaxValue) };
        else if (form != Form.Tombstone)
        {
            var type = (ObjectType)reader.Count((int)ObjectTypes.Last);
            value = value with { RestoreMark = new RequestId(reader.Number(), reader.Number()) };
            Members? members = null;
            if (form == Form.SmallObject) reader.Require(MembersCodec.TryDecode(type, reader.Bytes(), out members));
            else if (ObjectCodec.ReadDigest(ref reader, NodeId.None, LastEncoded(form, type)) is var cells)
                members = Members.Of(type, open?.Invoke(cells) ?? cells);
            value = value with { Members = members };
        }
        return value;
    }

    private static ObjectType LastEncoded(Form form, ObjectType type) =>
        type == ObjectType.Array ? type : form == Form.ExtendedObject ? ObjectType.Stream : ObjectType.SortedSet;

    /// <summary>The cells of a large object must be in their stored form.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer(Value.Bytes.Length + 96 + 16 * Replies.Entries.Count);
        var members = Value.Members;
        var form = !Value.Exists ? Form.Tombstone
            : Value.OmittedBytes > 0 ? Form.LargeString
            : members is null ? Form.String
            : !members.Cells.IsLarge ? Form.SmallObject
            : members.Cells.IsExtended ? Form.ExtendedObject
            : Form.LargeObject;
        fields.Count((int)form);
        fields.Number(Value.Version);
        fields.Count(Value.ExpiresAt);
        if (form == Form.String) fields.Bytes(Value.Bytes.Span);
        else if (form == Form.LargeString) fields.Count(Value.OmittedBytes);
        else if (members is not null)
        {
            fields.Count((int)members.Type);
            fields.Number(Value.RestoreMark.Session);
            fields.Number(Value.RestoreMark.Sequence);
            if (form == Form.SmallObject) fields.Bytes(MembersCodec.Encode(members));
            else WriteDigest(fields, members.Cells);
        }
        Replies.Write(fields);
        return fields.Written;
    }

    private static void WriteDigest(FieldBuffer fields, CellMap cells)
    {
        Span<byte> digest = stackalloc byte[ObjectCodec.MaxDigest(cells)];
        var writer = new FieldWriter(digest);
        ObjectCodec.WriteDigest(ref writer, cells, cells.LastEncoded);
        fields.Raw(digest[..writer.Length]);
    }
}
