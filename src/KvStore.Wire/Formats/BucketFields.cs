using System.Collections.Immutable;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;

namespace KvStore.Wire.Formats;

/// <summary>
/// Encodes buckets as <c>count | (name | created | policy | quorum | TTL in ms, 0 for none)* | count | (name | created |
/// dropped)*</c>, and a quorum as <c>N | R | W | PR | PW | DW | sloppy</c>.
/// </summary>
internal static class BucketFields
{
    private const int MinDefinition = 13;
    private const int MinDropped = 6;

    public static void BucketNames(this WireWriter writer, ImmutableArray<BucketName> names) =>
        writer.List(names, static (target, name) => target.Bucket(name));

    public static ImmutableArray<BucketName> BucketNames(this ref WireReader reader) =>
        reader.List(BucketCatalogue.MaxBuckets, 1, static (ref WireReader source) => source.Bucket());

    public static void Catalogue(this WireWriter writer, BucketCatalogue catalogue)
    {
        writer.List(catalogue.Definitions, static (target, bucket) =>
        {
            target.Bucket(bucket.Name);
            target.Epoch(bucket.CreatedAt);
            target.Byte((byte)bucket.Policy);
            target.Quorum(bucket.Quorum);
            target.Number((ulong)(bucket.DefaultTtl?.TotalMilliseconds ?? 0));
        });
        writer.List(catalogue.Dropped, static (target, bucket) =>
        {
            target.Bucket(bucket.Name);
            target.Epoch(bucket.CreatedAt);
            target.Epoch(bucket.DroppedAt);
        });
    }

    public static BucketCatalogue Catalogue(this ref WireReader reader)
    {
        var definitions = reader.List(
            BucketCatalogue.MaxBuckets, MinDefinition, static (ref WireReader source) => new BucketDefinition(
                source.Bucket(), source.Epoch(), source.Choice<BucketPolicy>(), source.Quorum(), source.Ttl()));
        var dropped = reader.List(
            BucketCatalogue.MaxDropped, MinDropped, static (ref WireReader source) => new DroppedBucket(
                source.Bucket(), source.Epoch(), source.Epoch()));
        try
        {
            return new BucketCatalogue(definitions, dropped);
        }
        catch (ArgumentException wrong)
        {
            throw new WireFormatException($"invalid bucket catalogue: {wrong.Message}");
        }
    }

    /// <summary>One byte for each bucket, in the catalogue's order.</summary>
    public static void Placements(this WireWriter writer, BucketCatalogue catalogue)
    {
        foreach (var bucket in catalogue.Definitions)
            writer.Byte((byte)bucket.Placement);
    }

    public static BucketCatalogue Placements(this ref WireReader reader, BucketCatalogue catalogue)
    {
        var placed = catalogue.Definitions.ToBuilder();
        for (var i = 0; i < placed.Count; i++)
            placed[i] = placed[i] with { Placement = reader.Choice<KeyPlacement>() };
        return new BucketCatalogue(placed.ToImmutable(), catalogue.Dropped);
    }

    /// <summary>A flag, and if it is set <c>max bytes | when full</c> for each bucket, in the catalogue's order.</summary>
    public static void SizeLimits(this WireWriter writer, BucketCatalogue catalogue)
    {
        var hasAny = catalogue.Definitions.Any(bucket => bucket.HasSizeSettings);
        writer.Flag(hasAny);
        for (var i = 0; hasAny && i < catalogue.Definitions.Length; i++)
        {
            writer.Number((ulong)catalogue.Definitions[i].MaxBytes);
            writer.Byte((byte)catalogue.Definitions[i].WhenFull);
        }
    }

    public static BucketCatalogue SizeLimits(this ref WireReader reader, BucketCatalogue catalogue)
    {
        if (!reader.Flag())
            return catalogue;
        var limited = catalogue.Definitions.ToBuilder();
        for (var i = 0; i < limited.Count; i++)
            limited[i] = limited[i] with { MaxBytes = (long)reader.Number(long.MaxValue), WhenFull = reader.Choice<WhenFull>() };
        return new BucketCatalogue(limited.ToImmutable(), catalogue.Dropped);
    }

    /// <summary>One flag for each bucket, in the catalogue's order.</summary>
    public static void SplitBrainProtections(this WireWriter writer, BucketCatalogue catalogue)
    {
        foreach (var bucket in catalogue.Definitions)
            writer.Flag(bucket.SplitBrainProtection);
    }

    public static BucketCatalogue SplitBrainProtections(this ref WireReader reader, BucketCatalogue catalogue)
    {
        var buckets = catalogue.Definitions.ToBuilder();
        for (var i = 0; i < buckets.Count; i++)
            buckets[i] = buckets[i] with { SplitBrainProtection = reader.Flag() };
        return new BucketCatalogue(buckets.ToImmutable(), catalogue.Dropped);
    }

    /// <summary>One byte for each bucket that evicts above a limit, or would if it had one.</summary>
    public static void EvictionOrders(this WireWriter writer, BucketCatalogue catalogue)
    {
        foreach (var bucket in catalogue.Definitions.Where(bucket => bucket.WhenFull != WhenFull.Refuse))
            writer.Byte((byte)bucket.EvictBy);
    }

    public static BucketCatalogue EvictionOrders(this ref WireReader reader, BucketCatalogue catalogue)
    {
        var buckets = catalogue.Definitions.ToBuilder();
        for (var i = 0; i < buckets.Count; i++)
        {
            if (buckets[i].WhenFull != WhenFull.Refuse) buckets[i] = buckets[i] with { EvictBy = reader.Choice<EvictionOrder>() };
        }
        return new BucketCatalogue(buckets.ToImmutable(), catalogue.Dropped);
    }

    /// <summary>A flag for each bucket, followed for one with a change feed by <c>seconds | max bytes | since</c>.</summary>
    public static void Feeds(this WireWriter writer, BucketCatalogue catalogue)
    {
        foreach (var feed in catalogue.Definitions.Select(bucket => bucket.Feed))
        {
            writer.Flag(feed is not null);
            if (feed is null) continue;
            writer.Number((ulong)feed.Retention.TotalSeconds);
            writer.Number((ulong)feed.MaxBytes);
            writer.Epoch(feed.Since);
        }
    }

    public static BucketCatalogue Feeds(this ref WireReader reader, BucketCatalogue catalogue)
    {
        var buckets = catalogue.Definitions.ToBuilder();
        for (var i = 0; i < buckets.Count; i++)
        {
            if (!reader.Flag()) continue;
            var retention = TimeSpan.FromSeconds((long)reader.Number((ulong)FeedSettings.MaxRetention.TotalSeconds));
            var feed = new FeedSettings(retention, (long)reader.Number(long.MaxValue), reader.Epoch());
            buckets[i] = buckets[i] with { Feed = feed };
        }
        return new BucketCatalogue(buckets.ToImmutable(), catalogue.Dropped);
    }

    /// <summary>
    /// Writes a change as <c>kind | name</c>, followed for Create and Alter by <c>[policy] | quorum | TTL in ms</c>. A change
    /// with a trailing placement has its own kind, because an earlier release rejects an unknown kind, but would silently
    /// skip an unknown field. For the same reason, the change feed, the order of eviction, the split-brain protection and the
    /// size limit are prefixes with their own kinds, in that order.
    /// </summary>
    public static void BucketChange(this WireWriter writer, BucketChange change)
    {
        if (change.Feed != default)
        {
            writer.Byte((byte)ChangeKind.Feed);
            writer.NumberOrNone(change.Feed.Retention?.Ticks);
            writer.NumberOrNone(change.Feed.MaxBytes);
        }
        if (OrderOf(change) is { } order)
        {
            writer.Byte((byte)ChangeKind.EvictionOrder);
            writer.Byte((byte)order);
        }
        var protection = (change as Core.Buckets.BucketChange.Create)?.SplitBrainProtection
            ?? (change as Core.Buckets.BucketChange.Alter)?.SplitBrainProtection;
        if (protection is { } isProtected)
        {
            writer.Byte((byte)ChangeKind.SplitBrainProtection);
            writer.Flag(isProtected);
        }
        if (change is Core.Buckets.BucketChange.Create { MaxBytes: var bytes, WhenFull: var action }
            && (bytes != 0 || action != WhenFull.Refuse))
            writer.SizeLimit(bytes, action);
        else if (change is Core.Buckets.BucketChange.Alter limit && (limit.MaxBytes is not null || limit.WhenFull is not null))
            writer.SizeLimit(limit.MaxBytes, limit.WhenFull);
        switch (change)
        {
            case Core.Buckets.BucketChange.Create create:
                writer.Byte((byte)(create.Placement is null ? ChangeKind.Create : ChangeKind.CreateWithPlacement));
                writer.Bucket(create.Name);
                writer.Byte((byte)create.Policy);
                writer.Quorum(create.Quorum);
                writer.Number((ulong)(create.DefaultTtl?.TotalMilliseconds ?? 0));
                if (create.Placement is { } asked)
                    writer.Byte((byte)asked);
                break;
            case Core.Buckets.BucketChange.Alter alter:
                writer.Byte((byte)ChangeKind.Alter);
                writer.Bucket(alter.Name);
                writer.Quorum(alter.Quorum);
                writer.Number((ulong)(alter.DefaultTtl?.TotalMilliseconds ?? 0));
                break;
            case Core.Buckets.BucketChange.Empty { WithDatabases: true }:
                throw new ArgumentException("Only a node's own Redis port empties all databases.", nameof(change));
            case Core.Buckets.BucketChange.Empty { Policy: { } policy } empty:
                writer.Byte((byte)ChangeKind.EmptyWithPolicy);
                writer.Bucket(change.Name);
                writer.Byte((byte)(empty.Placement ?? throw new ArgumentException("It needs a placement.", nameof(change))));
                writer.Byte((byte)policy);
                break;
            case Core.Buckets.BucketChange.Empty { Placement: { } placement }:
                writer.Byte((byte)ChangeKind.EmptyWithPlacement);
                writer.Bucket(change.Name);
                writer.Byte((byte)placement);
                break;
            default:
                writer.Byte((byte)(change is Core.Buckets.BucketChange.Drop ? ChangeKind.Drop : ChangeKind.Empty));
                writer.Bucket(change.Name);
                break;
        }
    }

    public static BucketChange BucketChange(this ref WireReader reader)
    {
        var kind = reader.Choice<ChangeKind>();
        if (kind != ChangeKind.Feed)
            return reader.OrderedChangeOf(kind);
        var feed = new FeedEdit(reader.NumberOrNone() is { } ticks ? TimeSpan.FromTicks(ticks) : null, reader.NumberOrNone());
        var change = reader.OrderedChangeOf(reader.Choice<ChangeKind>());
        return change is Core.Buckets.BucketChange.Create or Core.Buckets.BucketChange.Alter
            ? change with { Feed = feed }
            : throw new WireFormatException("this change of a bucket takes no change feed");
    }

    private static void NumberOrNone(this WireWriter writer, long? number)
    {
        writer.Flag(number is not null);
        if (number is { } value)
            writer.Number((ulong)value);
    }

    private static long? NumberOrNone(this ref WireReader reader) => reader.Flag() ? (long)reader.Number(long.MaxValue) : null;

    private static BucketChange OrderedChangeOf(this ref WireReader reader, ChangeKind kind)
    {
        if (kind != ChangeKind.EvictionOrder)
            return reader.ProtectedChangeOf(kind);
        var order = reader.Choice<EvictionOrder>();
        return reader.ProtectedChangeOf(reader.Choice<ChangeKind>()) switch
        {
            Core.Buckets.BucketChange.Create create => create with { EvictBy = order },
            Core.Buckets.BucketChange.Alter alter => alter with { EvictBy = order },
            _ => throw new WireFormatException("this change of a bucket takes no order of eviction"),
        };
    }

    private static EvictionOrder? OrderOf(BucketChange change) => change switch
    {
        Core.Buckets.BucketChange.Create { EvictBy: not EvictionOrder.Lru } create => create.EvictBy,
        Core.Buckets.BucketChange.Alter alter => alter.EvictBy,
        _ => null,
    };

    private static BucketChange ProtectedChangeOf(this ref WireReader reader, ChangeKind kind)
    {
        if (kind != ChangeKind.SplitBrainProtection)
            return reader.LimitedChangeOf(kind);
        var isProtected = reader.Flag();
        return reader.LimitedChangeOf(reader.Choice<ChangeKind>()) switch
        {
            Core.Buckets.BucketChange.Create create => create with { SplitBrainProtection = isProtected },
            Core.Buckets.BucketChange.Alter alter => alter with { SplitBrainProtection = isProtected },
            _ => throw new WireFormatException("this change of a bucket takes no split-brain protection"),
        };
    }

    private static BucketChange LimitedChangeOf(this ref WireReader reader, ChangeKind kind)
    {
        if (kind != ChangeKind.SizeLimit)
            return reader.ChangeOf(kind);
        long? bytes = reader.Flag() ? (long)reader.Number() : null;
        WhenFull? action = reader.Flag() ? reader.Choice<WhenFull>() : null;
        return reader.ChangeOf(reader.Choice<ChangeKind>()) switch
        {
            Core.Buckets.BucketChange.Create create => create with { MaxBytes = bytes ?? 0, WhenFull = action ?? default },
            Core.Buckets.BucketChange.Alter alter => alter with { MaxBytes = bytes, WhenFull = action },
            _ => throw new WireFormatException("this change of a bucket takes no size limit"),
        };
    }

    private static void SizeLimit(this WireWriter writer, long? maxBytes, WhenFull? whenFull)
    {
        writer.Byte((byte)ChangeKind.SizeLimit);
        writer.NumberOrNone(maxBytes);
        writer.Flag(whenFull is not null);
        if (whenFull is { } action)
            writer.Byte((byte)action);
    }

    private static BucketChange ChangeOf(this ref WireReader reader, ChangeKind kind) => kind switch
    {
        ChangeKind.Create => reader.Creation(),
        ChangeKind.Alter => new Core.Buckets.BucketChange.Alter(reader.Bucket(), reader.Quorum(), reader.Ttl()),
        ChangeKind.Drop => new Core.Buckets.BucketChange.Drop(reader.Bucket()),
        ChangeKind.Empty => new Core.Buckets.BucketChange.Empty(reader.Bucket()),
        ChangeKind.CreateWithPlacement => reader.Creation() with { Placement = reader.Choice<KeyPlacement>() },
        ChangeKind.EmptyWithPlacement =>
            new Core.Buckets.BucketChange.Empty(reader.Bucket()) { Placement = reader.Choice<KeyPlacement>() },
        ChangeKind.EmptyWithPolicy => new Core.Buckets.BucketChange.Empty(reader.Bucket())
        {
            Placement = reader.Choice<KeyPlacement>(),
            Policy = reader.Choice<BucketPolicy>(),
        },
        _ => throw new WireFormatException("a change of a bucket has a repeated or misplaced prefix"),
    };

    public static void QuorumOrNone(this WireWriter writer, Quorum? quorum)
    {
        writer.Flag(quorum is not null);
        if (quorum is not null)
            writer.Quorum(quorum);
    }

    public static Quorum? QuorumOrNone(this ref WireReader reader) => reader.Flag() ? reader.Quorum() : null;

    public static void Quorum(this WireWriter writer, Quorum quorum)
    {
        writer.Count(quorum.N);
        writer.Count(quorum.R);
        writer.Count(quorum.W);
        writer.Count(quorum.PR);
        writer.Count(quorum.PW);
        writer.Count(quorum.DW);
        writer.Flag(quorum.Sloppy);
    }

    public static Quorum Quorum(this ref WireReader reader)
    {
        const int most = Core.Coordination.Quorum.MaxN;
        var isOne = Core.Coordination.Quorum.TryCreate(
            reader.Count(most), reader.Count(most), reader.Count(most), reader.Count(most), reader.Count(most),
            reader.Count(most), reader.Flag(), out var quorum, out var wrong);
        return isOne ? quorum! : throw new WireFormatException(wrong!);
    }

    private static Core.Buckets.BucketChange.Create Creation(this ref WireReader reader) =>
        new(reader.Bucket(), reader.Choice<BucketPolicy>(), reader.Quorum(), reader.Ttl());

    private static TimeSpan? Ttl(this ref WireReader reader)
    {
        var milliseconds = reader.Number((ulong)BucketDefinition.MaxTtl.TotalMilliseconds);
        return milliseconds > 0 ? TimeSpan.FromMilliseconds(milliseconds) : null;
    }

    private enum ChangeKind : byte
    {
        Create = 1,
        Alter = 2,
        Drop = 3,
        Empty = 4,
        CreateWithPlacement = 5,
        EmptyWithPlacement = 6,
        SizeLimit = 7,
        SplitBrainProtection = 8,
        EmptyWithPolicy = 9,
        EvictionOrder = 10,
        Feed = 11,
    }
}
