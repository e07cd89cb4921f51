using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Storage.Compactions;
using KvStore.Storage.Tables;

namespace KvStore.Data;

/// <summary>
/// The keys of a node's engine, as specified in docs/internals/formats/node-data.md. A partition's keys share a prefix, so each
/// partition is one range. Node-wide keys sort before all partitions. Methods that return a range return an inclusive begin and
/// an exclusive end.
/// <para>Invariants: (1) within a partition, states are ordered by <see cref="BucketKey"/>; (2) no two records share a key; (3)
/// an area's number is never reused.</para>
/// </summary>
internal static class DataKeys
{
    /// <summary>The longest key, in bytes.</summary>
    public const int MaxLength = HintHeader + BucketName.MaxLength + 1 + Core.Identity.Key.MaxLength;

    /// <summary>The areas of <see cref="LogKeys"/>.</summary>
    public const byte LogStateArea = 0x20, LogBatchArea = 0x21, RowArea = 0x22;

    /// <summary>The areas of <see cref="SavedTree"/> and <see cref="LeafIndex"/>.</summary>
    public const byte TreeMarkArea = 0x05, TreeChangeArea = 0x06, LeafArea = 0x1A;

    /// <summary>The strong keys of the first releases, which only KvStore.Upgrade reads.</summary>
    public const byte RegisterArea = 0x11;

    private const byte NodeSpace = 0x00;
    private const byte PartitionSpace = 0x01;
    private const byte PeerArea = 0x04;
    private const byte StartArea = 0x0C;
    private const byte HintArea = 0x10;
    private const byte ChangeArea = 0x18;
    private const byte JournalArea = 0x20;
    private const byte MetaArea = 0x00;
    private const byte TreeArea = 0x01;
    private const byte LostArea = 0x03;
    private const byte IngestionArea = 0x04;
    private const byte ImageArea = 0x07;
    private const byte StateArea = 0x10;
    private const byte PageArea = 0x12;
    private const byte StagingArea = 0x13;
    private const byte DueArea = 0x17;
    private const byte NameArea = 0x18;
    private const byte NameMarkArea = 0x19;
    private const byte TotalArea = 0x1B;
    private const byte StateCountsArea = 0x1C;
    private const byte DueMarkArea = 0x1E;
    private const int PartitionHeader = 4;
    private const int HintHeader = 2 + NodeId.Size + sizeof(ushort);

    private static readonly byte[] IdentityKey = [NodeSpace, 0x01];
    private static readonly byte[] StartNumberKey = [NodeSpace, 0x02];
    private static readonly byte[] CleanStopKey = [NodeSpace, 0x03];
    private static readonly byte[] GenerationKey = [NodeSpace, 0x05];
    private static readonly byte[] TurnedAwayKey = [NodeSpace, 0x06];
    private static readonly byte[] FirstRingKey = [NodeSpace, 0x07];
    private static readonly byte[] ScrubKey = [NodeSpace, 0x08];
    private static readonly byte[] MarkKey = [NodeSpace, 0x09];
    private static readonly byte[] FollowersKey = [NodeSpace, 0x0A];
    private static readonly byte[] StartFloorKey = [NodeSpace, 0x0D];
    private static readonly byte[] PeerPositionsKey = [NodeSpace, 0x0E];
    private static readonly byte[] AcceptedSettingsKey = [NodeSpace, 0x0F];

    /// <summary>The identity of the data set: an <see cref="IdentityRecord"/>.</summary>
    public static ReadOnlySpan<byte> Identity => IdentityKey;

    /// <summary>The number of times that the node has started: four bytes, big-endian.</summary>
    public static ReadOnlySpan<byte> StartNumber => StartNumberKey;

    /// <summary>
    /// The clean-stop marker. It exists only between a graceful shutdown and the next start, and holds the last start number.
    /// </summary>
    public static ReadOnlySpan<byte> CleanStop => CleanStopKey;

    /// <summary>A barrier, which a seal or a restarted storage actor writes to settle all earlier writes.</summary>
    public static ReadOnlySpan<byte> Generation => GenerationKey;

    /// <summary>Present if another node has permanently rejected this one. The value is the reason, in UTF-8.</summary>
    public static ReadOnlySpan<byte> Rejected => TurnedAwayKey;

    /// <summary>The first ring of a cluster that this node has founded without a member list, or restored.</summary>
    public static ReadOnlySpan<byte> FirstRing => FirstRingKey;

    /// <summary>The settings of a new cluster with which the node last started, in UTF-8.</summary>
    public static ReadOnlySpan<byte> AcceptedSettings => AcceptedSettingsKey;

    /// <summary>The time and progress of the last scrub.</summary>
    public static ReadOnlySpan<byte> Scrub => ScrubKey;

    /// <summary>The last <see cref="CutMark"/>.</summary>
    public static ReadOnlySpan<byte> Mark => MarkKey;

    /// <summary>The progress of the continuous backups: a <see cref="FollowerTable"/>.</summary>
    public static ReadOnlySpan<byte> Followers => FollowersKey;

    /// <summary>The first start that the <see cref="StartHistory"/> checks.</summary>
    public static ReadOnlySpan<byte> StartFloor => StartFloorKey;

    /// <summary>A <see cref="PeerPositionsRecord"/>.</summary>
    public static ReadOnlySpan<byte> PeerPositions => PeerPositionsKey;

    /// <summary>The authorities of a CA file that only complete chains: hashes of their keys, one in each line.</summary>
    public static byte[] ChainOnlyAuthorities(CaFileUser user) => [NodeSpace, 0x0B, (byte)user];

    /// <summary>One start in the <see cref="StartHistory"/>.</summary>
    public static byte[] Start(uint number)
    {
        byte[] key = [NodeSpace, StartArea, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(2), number);
        return key;
    }

    /// <summary>All <see cref="PeerStart"/> keys.</summary>
    public static byte[] PeerStarts() => [NodeSpace, PeerArea];

    /// <summary>The last start seen of another node: a <see cref="PeerStartRecord"/>.</summary>
    public static byte[] PeerStart(NodeId peer)
    {
        var key = new byte[2 + NodeId.Size];
        key[0] = NodeSpace;
        key[1] = PeerArea;
        peer.Write(key.AsSpan(2));
        return key;
    }

    /// <summary>Reads the node id from a <see cref="PeerStart"/> key.</summary>
    public static bool TryReadPeer(ReadOnlySpan<byte> key, out NodeId peer)
    {
        var isPeer = key.Length == 2 + NodeId.Size && key[0] == NodeSpace && key[1] == PeerArea;
        peer = isPeer ? NodeId.Read(key[2..]) : NodeId.None;
        return isPeer;
    }

    public static byte[] Hints() => [NodeSpace, HintArea];

    /// <summary>
    /// A <see cref="HintRecord"/>, which records that this node stores a key's state for a primary. The state itself is in its
    /// partition.
    /// </summary>
    public static byte[] Hint(HintId hint)
    {
        var key = new byte[HintHeader + NameSize(hint.Key)];
        key[0] = NodeSpace;
        key[1] = HintArea;
        hint.Primary.Write(key.AsSpan(2));
        BinaryPrimitives.WriteUInt16BigEndian(key.AsSpan(2 + NodeId.Size), (ushort)hint.Partition.Value);
        WriteName(key.AsSpan(HintHeader), hint.Key);
        return key;
    }

    /// <summary>Parses a <see cref="Hint"/> key. Returns false for any other key.</summary>
    public static bool TryReadHint(ReadOnlySpan<byte> key, out HintId hint)
    {
        hint = default;
        if (key.Length <= HintHeader || key[0] != NodeSpace || key[1] != HintArea)
            return false;
        var partition = BinaryPrimitives.ReadUInt16BigEndian(key[(2 + NodeId.Size)..]);
        if (partition >= PartitionId.MaxCount || !TryReadName(key[HintHeader..], out var name))
            return false;
        hint = new HintId(NodeId.Read(key[2..]), new PartitionId(partition), name);
        return true;
    }

    /// <summary>The prefix of all <see cref="ChangeRecord"/> keys.</summary>
    public static byte[] ChangeLists() => [NodeSpace, ChangeArea];

    /// <summary>The prefix of the Akka.Persistence journal and snapshots. The plugins define the rest of their keys.</summary>
    public static byte[] Journal() => [NodeSpace, JournalArea];

    /// <summary>A replica's <see cref="Core.Replication.ReplicaMeta"/>, written by <see cref="ReplicaMetaCodec"/>.</summary>
    public static byte[] Meta(PartitionId partition) => InPartition(partition, MetaArea);

    /// <summary>The file name of a table that is being added to the partition, bypassing the commit log.</summary>
    public static byte[] IngestionNotice(PartitionId partition) => InPartition(partition, IngestionArea);

    /// <summary>
    /// Present from before a move installs an image of the partition's keys until the node is a primary. Meanwhile the keys are
    /// stale, and may be from before a flush.
    /// </summary>
    public static byte[] Image(PartitionId partition) => InPartition(partition, ImageArea);

    /// <summary>A replica's hash tree. It is valid after a clean stop, or as part of a <see cref="SavedTree"/>.</summary>
    public static byte[] Tree(PartitionId partition) => InPartition(partition, TreeArea);

    /// <summary>The <see cref="LostRange"/> of a replica that has not been compared since a block was dropped.</summary>
    public static byte[] Lost(PartitionId partition) => InPartition(partition, LostArea);

    /// <summary>
    /// The counts of a partition's states, by bucket. Present only if no state has changed since a graceful shutdown.
    /// </summary>
    public static byte[] StateCounts(PartitionId partition) => InPartition(partition, StateCountsArea);

    /// <summary>The <see cref="Core.Counting.CountRecord"/> of a bucket's states.</summary>
    public static byte[] Total(PartitionId partition, BucketName bucket) => BucketStart(partition, TotalArea, bucket, 0);

    public static (byte[] Begin, byte[] End) TotalsOf(PartitionId partition) =>
        (InPartition(partition, TotalArea), InPartition(partition, TotalArea + 1));

    /// <summary>Reads the bucket from a key in the range of <see cref="TotalsOf"/>.</summary>
    public static bool TryReadTotal(ReadOnlySpan<byte> key, out BucketName bucket)
    {
        bucket = default;
        return key.Length > PartitionHeader && TryReadBucket(key[PartitionHeader..^1], out bucket);
    }

    /// <summary>A partition's states with their pages, indexes and counts, which move as one image: areas 0x10 to 0x1F.</summary>
    public static (byte[] Begin, byte[] End) KeysOf(PartitionId partition) =>
        (InPartition(partition, StateArea), InPartition(partition, LogStateArea));

    /// <summary>The rows of a partition's log, which move as one image.</summary>
    public static (byte[] Begin, byte[] End) RowsOf(PartitionId partition) =>
        (InPartition(partition, RowArea), InPartition(partition, RowArea + 1));

    /// <summary>Deep tables end at the bounds of every <see cref="KeysOf"/> and <see cref="RowsOf"/>.</summary>
    public static KeyBoundaries Boundaries { get; } = new(
        from number in Enumerable.Range(0, PartitionId.MaxCount)
        from range in new[] { KeysOf(new PartitionId(number)), RowsOf(new PartitionId(number)) }
        from key in new[] { range.Begin, range.End }
        select key);

    /// <summary>All states of one partition, in the order of their names.</summary>
    public static byte[] States(PartitionId partition) => InPartition(partition, StateArea);

    /// <summary>A replica's state of one key: a <see cref="Core.Causality.SiblingSet"/>.</summary>
    public static byte[] State(PartitionId partition, BucketKey name) => Under(partition, StateArea, name);

    /// <summary>Like <see cref="State"/>, into a buffer of <see cref="StateSize"/> bytes.</summary>
    public static void WriteState(Span<byte> key, PartitionId partition, BucketKey name) =>
        WriteUnder(key, partition, StateArea, name);

    public static int StateSize(BucketKey name) => PartitionHeader + NameSize(name);

    /// <summary>Returns the partition of a key that belongs to one.</summary>
    public static PartitionId PartitionOf(ReadOnlySpan<byte> key) => new(BinaryPrimitives.ReadUInt16BigEndian(key[1..]));

    /// <summary>Whether a record only describes or belongs to a partition's states: its tree, counts, indexes or pages.</summary>
    public static bool IsDerivedFromStates(ReadOnlySpan<byte> key) => key is [PartitionSpace, _, _, var area, ..]
        && area is TreeArea or TreeMarkArea or TreeChangeArea or PageArea or StagingArea or DueArea or DueMarkArea or NameArea
            or NameMarkArea or LeafArea or TotalArea or StateCountsArea;

    /// <summary>Whether a record is an entry of the due, name or leaf index, or a change of a saved tree.</summary>
    public static bool IsIndexEntry(ReadOnlySpan<byte> key) =>
        key is [PartitionSpace, _, _, DueArea or NameArea or LeafArea or TreeChangeArea, ..];

    /// <summary>Returns the partition of a register or of a log's state, or null for any other key.</summary>
    public static PartitionId? StrongPartitionOf(ReadOnlySpan<byte> key) =>
        key is [PartitionSpace, < PartitionId.MaxCount >> 8, _, RegisterArea or LogStateArea, ..]
            ? new PartitionId(BinaryPrimitives.ReadUInt16BigEndian(key[1..]))
            : null;

    /// <summary>The range of one bucket's states in a partition.</summary>
    public static (byte[] Begin, byte[] End) StatesOf(PartitionId partition, BucketName bucket) =>
        (BucketStart(partition, StateArea, bucket, 0), BucketStart(partition, StateArea, bucket, 1));

    /// <summary>The ranges of a partition's states outside the given buckets, which must be sorted.</summary>
    public static IEnumerable<(byte[] Begin, byte[] End)> StatesOfOthers(
        PartitionId partition, IReadOnlyList<BucketName> buckets) => OfOthers(partition, StateArea, buckets);

    /// <summary>
    /// A page of a large object. The object's key is length-prefixed, so the pages of different objects never interleave.
    /// </summary>
    public static byte[] Page(PartitionId partition, BucketKey name, long page)
    {
        var start = BucketStart(partition, PageArea, name.Bucket, 0);
        var key = new byte[start.Length + sizeof(uint) + name.Key.Length + sizeof(long)];
        start.CopyTo(key, 0);
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(start.Length), name.Key.Length);
        name.Key.Span.CopyTo(key.AsSpan(start.Length + sizeof(uint)));
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(^sizeof(long)), page);
        return key;
    }

    /// <summary>The prefix of a partition's pages.</summary>
    public static byte[] Pages(PartitionId partition) => InPartition(partition, PageArea);

    /// <summary>Copies the object's name from a key with the prefix <see cref="Pages"/>.</summary>
    public static bool TryReadPage(ReadOnlySpan<byte> key, out BucketKey name)
    {
        var rest = key[PartitionHeader..^sizeof(long)];
        var lengthAt = rest.IndexOf((byte)0) + 1;
        return TryReadName([.. rest[..lengthAt], .. rest[(lengthAt + sizeof(uint))..]], out name);
    }

    /// <summary>Marks a large object that has <see cref="StagedPages"/>.</summary>
    public static byte[] StagingMark(PartitionId partition, BucketKey name) => Under(partition, StagingArea, name);

    public static byte[] StagingMarks(PartitionId partition) => InPartition(partition, StagingArea);

    public static bool TryReadStagingMark(ReadOnlySpan<byte> key, out BucketKey name) =>
        TryReadUnder(StagingArea, key, out _, out name);

    /// <summary>The range of one bucket's pages in a partition.</summary>
    public static (byte[] Begin, byte[] End) PagesOf(PartitionId partition, BucketName bucket) =>
        (BucketStart(partition, PageArea, bucket, 0), BucketStart(partition, PageArea, bucket, 1));

    /// <summary>The ranges of a partition's pages outside the given buckets, which must be sorted.</summary>
    public static IEnumerable<(byte[] Begin, byte[] End)> PagesOfOthers(
        PartitionId partition, IReadOnlyList<BucketName> buckets) => OfOthers(partition, PageArea, buckets);

    /// <summary>The due index of one partition: by bucket, so that a bucket's entries are one range, then by due time.</summary>
    public static byte[] DueIndex(PartitionId partition) => InPartition(partition, DueArea);

    /// <summary>Present if the partition's due index has an entry for every key that needs one. Its value is empty.</summary>
    public static byte[] DueIndexMark(PartitionId partition) => InPartition(partition, DueMarkArea);

    public static bool IsDueIndexMark(ReadOnlySpan<byte> key) => key is [PartitionSpace, _, _, DueMarkArea];

    /// <summary>An entry of the due index. Its value is empty.</summary>
    public static byte[] Due(PartitionId partition, DueKey entry) =>
        Entry(partition, DueArea, entry.Key.Bucket, (ulong)entry.Second, entry.Key.Key.Span);

    /// <summary>Parses a <see cref="Due"/> key, copying the name. Returns false for any other key.</summary>
    public static bool TryReadDue(ReadOnlySpan<byte> key, out DueKey entry)
    {
        var isDue = TryReadEntry(DueArea, key, out var name, out var second);
        entry = new DueKey(name, (long)second);
        return isDue;
    }

    /// <summary>The range of one bucket's due entries in a partition, from a second on.</summary>
    public static (byte[] Begin, byte[] End) DueOf(PartitionId partition, BucketName bucket, long from) =>
        (Entry(partition, DueArea, bucket, (ulong)from, []), BucketStart(partition, DueArea, bucket, 1));

    /// <summary>The range of one bucket's due entries in a partition.</summary>
    public static (byte[] Begin, byte[] End) DueOf(PartitionId partition, BucketName bucket) =>
        (BucketStart(partition, DueArea, bucket, 0), BucketStart(partition, DueArea, bucket, 1));

    /// <summary>The ranges of a partition's due entries outside the given buckets, which must be sorted.</summary>
    public static IEnumerable<(byte[] Begin, byte[] End)> DueOfOthers(PartitionId partition, IReadOnlyList<BucketName> buckets) =>
        OfOthers(partition, DueArea, buckets);

    /// <summary>The prefix of a partition's name index.</summary>
    public static byte[] Names(PartitionId partition) => InPartition(partition, NameArea);

    /// <summary>An entry of the name index, which orders a bucket's keys by token: a <see cref="NameEntry"/>.</summary>
    public static byte[] Name(PartitionId partition, BucketKey name, Token token) =>
        Entry(partition, NameArea, name.Bucket, token.Value, name.Key.Span);

    /// <summary>Parses a <see cref="Name"/> key, copying the name. Returns false for any other key.</summary>
    public static bool TryReadName(ReadOnlySpan<byte> key, out BucketKey name, out Token token)
    {
        var isName = TryReadEntry(NameArea, key, out name, out var value);
        token = new Token(value);
        return isName;
    }

    /// <summary>The range of one bucket's name index in a partition, from a token on.</summary>
    public static (byte[] Begin, byte[] End) NamesOf(PartitionId partition, BucketName bucket, Token from = default) =>
        (Entry(partition, NameArea, bucket, from.Value, []), BucketStart(partition, NameArea, bucket, 1));

    /// <summary>The ranges of a partition's name index outside the given buckets, which must be sorted.</summary>
    public static IEnumerable<(byte[] Begin, byte[] End)> NamesOfOthers(
        PartitionId partition, IReadOnlyList<BucketName> buckets) => OfOthers(partition, NameArea, buckets);

    /// <summary>
    /// The name and leaf indexes of all partitions, whose areas differ in one bit. They are only read in ranges, so they need no
    /// Bloom filter.
    /// </summary>
    public static KeyPattern AllNames { get; } =
        new(Mask: 0xFF0000FF ^ NameArea ^ LeafArea, Value: (PartitionSpace << 24) | NameArea);

    /// <summary>Present if the partition's name index is complete. See <see cref="NameEntry.IndexMark"/>.</summary>
    public static byte[] NameIndexMark(PartitionId partition) => InPartition(partition, NameMarkArea);

    /// <summary>The states of one bucket in a partition, in the order of their keys.</summary>
    public static byte[] States(PartitionId partition, BucketName bucket) => BucketStart(partition, StateArea, bucket, 0);

    /// <summary>Parses a <see cref="State"/> key, copying the name. Returns false for any other key.</summary>
    public static bool TryReadState(ReadOnlySpan<byte> key, out PartitionId partition, out BucketKey name) =>
        TryReadUnder(StateArea, key, out partition, out name);

    internal static bool TryReadUnder(byte area, ReadOnlySpan<byte> key, out PartitionId partition, out BucketKey name)
    {
        partition = default;
        name = default;
        if (key.Length <= PartitionHeader || key[0] != PartitionSpace || key[3] != area)
            return false;
        var number = BinaryPrimitives.ReadUInt16BigEndian(key[1..]);
        if (number >= PartitionId.MaxCount || !TryReadName(key[PartitionHeader..], out name))
            return false;
        partition = new PartitionId(number);
        return true;
    }

    internal static IEnumerable<(byte[] Begin, byte[] End)> OfOthers(
        PartitionId partition, byte area, IReadOnlyList<BucketName> buckets)
    {
        var begin = InPartition(partition, area);
        foreach (var bucket in buckets)
        {
            yield return (begin, BucketStart(partition, area, bucket, 0));
            begin = BucketStart(partition, area, bucket, 1);
        }
        yield return (begin, InPartition(partition, (byte)(area + 1)));
    }

    /// <summary>Returns the key of an index entry, which sorts by bucket, then by a number, then by key.</summary>
    internal static byte[] Entry(PartitionId partition, byte area, BucketName bucket, ulong order, ReadOnlySpan<byte> name)
    {
        var key = new byte[PartitionHeader + bucket.Value.Length + 1 + sizeof(ulong) + name.Length];
        key[0] = PartitionSpace;
        key[3] = area;
        BinaryPrimitives.WriteUInt16BigEndian(key.AsSpan(1), (ushort)partition.Value);
        Encoding.ASCII.GetBytes(bucket.Value, key.AsSpan(PartitionHeader));
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(PartitionHeader + bucket.Value.Length + 1), order);
        name.CopyTo(key.AsSpan(key.Length - name.Length));
        return key;
    }

    internal static bool TryReadEntry(byte area, ReadOnlySpan<byte> key, out BucketKey name, out ulong order)
    {
        name = default;
        order = 0;
        if (key.Length <= PartitionHeader || key[0] != PartitionSpace || key[3] != area)
            return false;
        var rest = key[PartitionHeader..];
        var end = rest.IndexOf((byte)0);
        if (end < 0 || rest.Length < end + 1 + sizeof(ulong) || !TryReadBucket(rest[..end], out var bucket)
            || !Core.Identity.Key.TryCreate(rest[(end + 1 + sizeof(ulong))..].ToArray(), out var inBucket, out _))
            return false;
        name = new BucketKey(bucket, inBucket);
        order = BinaryPrimitives.ReadUInt64BigEndian(rest[(end + 1)..]);
        return true;
    }

    internal static byte[] InPartition(PartitionId partition, byte area)
    {
        var key = new byte[PartitionHeader];
        key[0] = PartitionSpace;
        BinaryPrimitives.WriteUInt16BigEndian(key.AsSpan(1), (ushort)partition.Value);
        key[3] = area;
        return key;
    }

    private static byte[] Under(PartitionId partition, byte area, BucketKey name)
    {
        var key = new byte[PartitionHeader + NameSize(name)];
        WriteUnder(key, partition, area, name);
        return key;
    }

    private static void WriteUnder(Span<byte> key, PartitionId partition, byte area, BucketKey name)
    {
        key[0] = PartitionSpace;
        BinaryPrimitives.WriteUInt16BigEndian(key[1..], (ushort)partition.Value);
        key[3] = area;
        WriteName(key[PartitionHeader..], name);
    }

    /// <summary>
    /// Returns the start of a bucket's keys (for 0, the name's terminator) or the first position after them (for 1).
    /// </summary>
    internal static byte[] BucketStart(PartitionId partition, byte area, BucketName bucket, byte end)
    {
        var start = InPartition(partition, area);
        byte[] key = [.. start, .. Encoding.ASCII.GetBytes(bucket.Value), end];
        return key;
    }

    private static int NameSize(BucketKey name) => name.Bucket.Value.Length + 1 + name.Key.Length;

    /// <summary>
    /// A bucket name contains no zero byte, so a zero byte terminates it, and names sort by bucket and then by key.
    /// </summary>
    private static void WriteName(Span<byte> target, BucketKey name)
    {
        var bucket = name.Bucket.Value;
        var length = bucket.Length;
        // An encoder costs more than the rest of the key.
        if (bucket == "default") "default"u8.CopyTo(target);
        else Encoding.ASCII.GetBytes(bucket, target);
        target[length] = 0;
        name.Key.Span.CopyTo(target[(length + 1)..]);
    }

    private static bool TryReadName(ReadOnlySpan<byte> source, out BucketKey name)
    {
        name = default;
        var end = source.IndexOf((byte)0);
        if (end < 0 || !TryReadBucket(source[..end], out var bucket)
            || !Core.Identity.Key.TryCreate(source[(end + 1)..].ToArray(), out var key, out _))
            return false;
        name = new BucketKey(bucket, key);
        return true;
    }

    /// <summary>Avoids allocating the name of the default bucket, which holds almost all keys.</summary>
    private static bool TryReadBucket(ReadOnlySpan<byte> source, out BucketName bucket)
    {
        bucket = BucketName.Default;
        return source.SequenceEqual("default"u8) || BucketName.TryCreate(Encoding.ASCII.GetString(source), out bucket, out _);
    }
}
