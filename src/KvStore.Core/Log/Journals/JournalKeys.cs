using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Rows;

namespace KvStore.Core.Journals;

/// <summary>
/// The partition keys and sort keys of a journal's rows. A slice holds the events and snapshots of some persistence ids, and an
/// index lists events in the order of their offsets. docs/internals/formats/event-journal.md specifies both.
/// </summary>
internal static class JournalKeys
{
    /// <summary>The maximum size of a persistence id or a tag, in UTF-8.</summary>
    public const int MaxNameBytes = 1024;

    public const byte HeadArea = (byte)'h', EventArea = (byte)'e', ChunkArea = (byte)'o', ChunkOffsetArea = (byte)'r';

    public const byte CounterArea = (byte)'c', SnapshotArea = (byte)'s', PartArea = (byte)'p', TombstoneArea = (byte)'x';

    public const byte RestoredToArea = (byte)'b';

    public static readonly Key AllEvents = Key.Of("all"), PersistenceIds = Key.Of("ids");

    /// <summary>In a slice, the number of its last chunk. In an index, its <see cref="IssuedOffsets"/>.</summary>
    public static readonly byte[] Counter = [CounterArea];

    /// <summary>In a slice of a restored journal, the offset above which every index continues.</summary>
    public static readonly byte[] OffsetFloor = [(byte)'f'];

    /// <summary>In slice 0 of a restored journal, the <see cref="EncodeOrigin"/> of the journal in the backup.</summary>
    public static readonly byte[] RestoredFrom = [RestoredToArea];

    public static ReadOnlySpan<byte> TagPrefix => "tag/"u8;

    private static ReadOnlySpan<byte> SlicePrefix => "slice/"u8;

    public static Key Slice(int number) => Key.Of(string.Create(CultureInfo.InvariantCulture, $"slice/{number}"));

    /// <summary>Returns the number of a slice, or null for any other partition key.</summary>
    public static int? SliceNumberOf(Key key) => key.Span.StartsWith(SlicePrefix)
        && int.TryParse(key.Span[SlicePrefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number < JournalLayout.Shards
            ? number
            : null;

    /// <summary>Returns the rows of the slices whose numbers have one, two and three digits, in order.</summary>
    public static IEnumerable<RowRange> SlicesIn(BucketRows bucket) =>
        Enumerable.Range(1, 3).Select(digits => bucket.SortedUnder((byte)(SlicePrefix.Length + digits), SlicePrefix));

    /// <summary>Returns the first byte of the sort key of a row in <see cref="SlicesIn"/>, or 0 for any other row.</summary>
    public static byte SliceAreaOf(byte[] row) =>
        BucketRows.WithinBucket(row) is [BucketRows.SortedArea, 0, var length, .. var rest]
        && length - SlicePrefix.Length is >= 1 and <= 3 && rest.Length > length && rest.StartsWith(SlicePrefix)
            ? rest[length]
            : default;

    public static Key Tag(Key tag) => Key.Create((byte[])[.. TagPrefix, .. tag.Span]);

    public static byte[] Head(Key id) => [HeadArea, .. id.Span];

    /// <summary>The head that a purge leaves, under a key that does not contain the id.</summary>
    public static byte[] Tombstone(Key id) => [TombstoneArea, .. HashOf(id.Span)];

    /// <summary>In slice 0 of a restored journal, the offset up to which an index is that of the original journal.</summary>
    public static byte[] RestoredTo(Key index) => [RestoredToArea, .. HashOf(index.Span)];

    public static byte[] HashOf(ReadOnlySpan<byte> name) => SHA256.HashData(name)[..16];

    public static byte[] Event(Key id, long sequenceNr) => Numbered(EventArea, id, (ulong)sequenceNr);

    /// <summary>The exclusive upper bound of the events up to a sequence number.</summary>
    public static byte[] AfterEvent(Key id, long sequenceNr) => Numbered(EventArea, id, (ulong)sequenceNr + 1);

    public static byte[] Snapshot(Key id, ulong sequenceNr) => Numbered(SnapshotArea, id, sequenceNr);

    public static byte[] Upload(Key id) => [(byte)'u', .. id.Span];

    /// <summary>The count of an id's deletes of snapshots. It outlives a purge, so its key does not contain the id.</summary>
    public static byte[] SnapshotRemovals(Key id) => [(byte)'d', .. HashOf(id.Span)];

    public static byte[] SnapshotPart(Key id, UniqueId upload, int part) =>
        [.. Numbered(PartArea, id, upload.Source), .. RowKeys.BigEndian(upload.Number), (byte)(part >> 8), (byte)(part & 0xFF)];

    /// <summary>An index's chunk, by the last offset that it was given.</summary>
    public static byte[] Chunk(long lastOffset) => [ChunkArea, .. RowKeys.BigEndian((ulong)lastOffset)];

    /// <summary>The row in which an index finds a slice's chunk.</summary>
    public static byte[] ChunkOffset(int slice, long chunk) => [ChunkOffsetArea, (byte)slice, .. RowKeys.BigEndian((ulong)chunk)];

    /// <summary>Returns the number with which the key of an event, a snapshot or a chunk ends.</summary>
    public static long NumberOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64BigEndian(key[^sizeof(long)..]);

    /// <summary>Returns the persistence id in the sort key of a head, an event or a snapshot.</summary>
    public static Key IdOf(byte[] sortKey) =>
        Key.Create(sortKey[0] == HeadArea ? sortKey.AsMemory(1) : sortKey.AsMemory(3..^sizeof(long)));

    public static byte[] EncodeCounter(long value) => RowKeys.BigEndian((ulong)value);

    /// <summary>A missing row counts as 0.</summary>
    public static long ReadCounter(ReadOnlyMemory<byte> value) => value.Length < sizeof(long) ? 0 : NumberOf(value.Span);

    /// <summary>The name of the restored backup precedes the offset, where <see cref="ReadCounter"/> ignores it.</summary>
    public static byte[] EncodeFloor(long offset, string backup) => [.. Encoding.UTF8.GetBytes(backup), .. EncodeCounter(offset)];

    /// <summary>Names a journal by its cluster, and the epoch in which its bucket was created or last emptied.</summary>
    public static byte[] EncodeOrigin(string cluster, string epoch) => Encoding.UTF8.GetBytes($"{cluster}/{epoch}");

    public static string BackupOf(ReadOnlySpan<byte> floor) =>
        floor.Length > sizeof(long) ? Encoding.UTF8.GetString(floor[..^sizeof(long)]) : "";

    public static Key ReadName(ref FieldReader reader) =>
        reader.Key() is var name && reader.Require(name.Length <= MaxNameBytes) ? name : default;

    private static byte[] Numbered(byte area, Key id, ulong number)
    {
        var key = new byte[1 + sizeof(ushort) + id.Length + sizeof(ulong)];
        key[0] = area;
        BinaryPrimitives.WriteUInt16BigEndian(key.AsSpan(1), (ushort)id.Length);
        id.Span.CopyTo(key.AsSpan(1 + sizeof(ushort)));
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(^sizeof(ulong)), number);
        return key;
    }
}
