using System.Buffers.Text;
using System.Collections.Immutable;
using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;

namespace KvStore.Core.Changes;

/// <summary>
/// All that is known of a reader of a change feed. The reader keeps it as text, so any node can continue. Pure.
/// </summary>
/// <param name="Cluster">A hash of the cluster's id.</param>
/// <param name="Origin">A hash of all that voids the position when it changes, such as the bucket's creation epoch.</param>
/// <param name="Epoch">The newest ring that it reflects.</param>
/// <param name="Cursors">Its place in the change lists.</param>
internal sealed record FeedPosition(ulong Cluster, ulong Origin, RingEpoch Epoch, FeedCursors Cursors)
{
    private const int Format = 1;
    private const int MaxRecent = 32;

    /// <summary>The last delivered key of the lists' present pages, in the order of keys; none between pages.</summary>
    public Key PageAfter { get; init; }

    /// <summary>Where the snapshot continues; null if there is none.</summary>
    public ScanPosition? Scan { get; init; }

    /// <summary>The snapshot's last delivered key, if other keys may follow it at the same position.</summary>
    public Key ScanAfter { get; init; }

    /// <summary>The collection whose further members come next, or null.</summary>
    public UnfinishedKey? Unfinished { get; init; }

    /// <summary>The identities of the latest delivered entries. Other nodes list the same write a little later.</summary>
    public ImmutableArray<ulong> Recent { get; init; } = [];

    public static FeedPosition Begin(Ring ring, BucketDefinition bucket, FeedCursors cursors) =>
        new(HashOf(ring.Cluster), OriginOf(ring, bucket), ring.Epoch, cursors);

    /// <summary>Returns null if the text is damaged, or is the position of another bucket.</summary>
    public static FeedPosition? Parse(string text, BucketName bucket)
    {
        if (!Base64Url.IsValid(text, out var length) || length <= sizeof(ulong)) return null;
        ReadOnlyMemory<byte> bytes = Base64Url.DecodeFromChars(text);
        var reader = new FieldReader(bytes);
        reader.Require(reader.Count() == Format);
        var position = new FeedPosition(reader.Hash(), reader.Hash(), reader.Epoch(), FeedCursors.Read(ref reader))
        {
            PageAfter = ReadKey(ref reader),
            Scan = reader.Flag() ? new ScanPosition((ulong)reader.Count((long)ScanPosition.MaxValue)) : null,
            ScanAfter = ReadKey(ref reader),
            Unfinished = reader.Flag()
                ? new UnfinishedKey(reader.Key(), (ObjectType)reader.Count((long)ObjectTypes.Last), reader.Bytes())
                : null,
            Recent = ReadRecent(ref reader),
        };
        reader.Require(reader.Hash() == ChecksumOf(bytes.Span[..^sizeof(ulong)], bucket));
        reader.Require(position.Cursors.Lists.DistinctBy(static list => list.Node).Count() == position.Cursors.Lists.Length);
        return reader.IsDone ? position : null;
    }

    /// <summary>Whether a node with this ring is behind the one that made the position, and cannot judge it.</summary>
    public bool IsAheadOf(Ring ring) => Cluster == HashOf(ring.Cluster) && Epoch > ring.Epoch;

    /// <summary>Returns the position in a ring that is not older, or null if the reader must start again.</summary>
    public FeedPosition? Following(Ring ring, BucketDefinition bucket)
    {
        if (Cluster != HashOf(ring.Cluster) || Origin != OriginOf(ring, bucket)) return null;
        var cursors = Cursors.Following(ring, bucket);
        return cursors.MayHaveMissed ? null : this with { Epoch = ring.Epoch, Cursors = cursors };
    }

    public FeedPosition Remembering(IEnumerable<ulong> delivered) =>
        this with { Recent = [.. Recent.Concat(delivered).TakeLast(MaxRecent)] };

    public string ToText(BucketName bucket)
    {
        var fields = new FieldBuffer();
        fields.Count(Format);
        fields.Hash(Cluster);
        fields.Hash(Origin);
        fields.Epoch(Epoch);
        Cursors.Write(fields);
        WriteKey(fields, PageAfter);
        fields.Flag(Scan is not null);
        if (Scan is { } scan) fields.Number(scan.Value);
        WriteKey(fields, ScanAfter);
        WriteKey(fields, Unfinished?.Key ?? default);
        if (Unfinished is not null)
        {
            fields.Count((long)Unfinished.Type);
            fields.Bytes(Unfinished.After.Span);
        }
        fields.Count(Recent.Length);
        foreach (var identity in Recent) fields.Hash(identity);
        fields.Hash(ChecksumOf(fields.Written.Span, bucket));
        return Base64Url.EncodeToString(fields.Written.Span);
    }

    private static ulong HashOf(ClusterId cluster) => Mix64.Fold(cluster.High, cluster.Low);

    /// <summary>Emptying deletes keys without entries, and a recovery or a rewind may take writes back.</summary>
    private static ulong OriginOf(Ring ring, BucketDefinition bucket)
    {
        var fields = new FieldBuffer();
        fields.Epoch(bucket.CreatedAt);
        fields.Epoch(bucket.Feed!.Since);
        fields.Number(ring.Epoch.Generation);
        fields.Count(ring.Rewinds.Count);
        return StableHash.Of(fields.Written.Span);
    }

    private static ulong ChecksumOf(ReadOnlySpan<byte> fields, BucketName bucket) =>
        StableHash.Of(fields, StableHash.Of(Encoding.ASCII.GetBytes(bucket.Value)));

    private static Key ReadKey(ref FieldReader reader) => reader.Flag() ? reader.Key() : default;

    private static void WriteKey(FieldBuffer fields, Key key)
    {
        fields.Flag(!key.IsNone);
        if (!key.IsNone) fields.Bytes(key.Span);
    }

    private static ImmutableArray<ulong> ReadRecent(ref FieldReader reader)
    {
        var recent = new ulong[reader.Count(MaxRecent)];
        for (var i = 0; i < recent.Length; i++) recent[i] = reader.Hash();
        return [.. recent];
    }
}

/// <summary>A collection that is delivered in pages.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Type">Its type.</param>
/// <param name="After">The name after which the next page begins.</param>
internal sealed record UnfinishedKey(Key Key, ObjectType Type, ReadOnlyMemory<byte> After);
