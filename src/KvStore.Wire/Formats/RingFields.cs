using System.Collections.Immutable;
using System.Diagnostics;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.RollingUpgrade;

namespace KvStore.Wire.Formats;

/// <summary>
/// Encodes a ring as <c>cluster | epoch | replicas | members | Q | primary of each partition | changing (1 byte) | [next
/// primaries | phase of each partition] | removed | buckets | dropped buckets | [cluster version | placement of each bucket |
/// [strong epochs | accounts | [limits | rewinds | partition epochs | membership | size limits | sites | [split-brain
/// protections | identity | [change feeds | [image epochs]]]]]]</c>.
/// Primaries are varint indexes into the member list: a ring of 256 partitions and 10 nodes takes about 1 KB.
/// <para>The same bytes are stored on disk. Every release must be able to parse as far as the cluster version, to report that it
/// does not support it. So existing fields keep their positions and values, and new attributes of members, partitions or buckets
/// follow the cluster version as separate lists. A ring of an earlier release ends after fewer fields.</para>
/// </summary>
internal static class RingFields
{
    private const int MinMember = NodeId.Size + 4;

    private enum ClusterOrigin : byte
    {
        Unidentified,
        Founded,
        Restored,
    }

    public static void Ring(this WireWriter writer, Ring ring) => writer.Ring(ring, ring.Accounts);

    /// <summary>Writes a ring without its accounts.</summary>
    public static void ClientRing(this WireWriter writer, Ring ring) => writer.Ring(ring, AccountCatalogue.Empty);

    private static void Ring(this WireWriter writer, Ring ring, AccountCatalogue accounts)
    {
        writer.Cluster(ring.Cluster);
        writer.Epoch(ring.Epoch);
        writer.Count(ring.Replicas);
        writer.List(ring.Members, static (target, member) => target.Member(member));
        var places = new Dictionary<NodeId, int>(ring.Members.Length);
        foreach (var member in ring.Members)
            places.Add(member.Id, places.Count);
        writer.Count(ring.PartitionCount);
        foreach (var owner in ring.Owners)
            writer.Count(places[owner]);
        var isMoving = ring.NextOwners != ring.Owners;
        writer.Flag(isMoving);
        for (var i = 0; isMoving && i < ring.PartitionCount; i++)
            writer.Count(places[ring.NextOwners[i]]);
        for (var i = 0; isMoving && i < ring.PartitionCount; i++)
            writer.Byte((byte)ring.Phases[i]);
        writer.List(ring.Removed, static (target, node) => target.Node(node));
        writer.Catalogue(ring.Buckets);
        writer.Count(ring.Level);
        writer.Placements(ring.Buckets);
        writer.Epoch(ring.StrongEpochs.FirstBucket);
        writer.Epoch(ring.StrongEpochs.Migration);
        writer.Accounts(accounts);
        writer.Limits(accounts.Limits);
        writer.Rewinds(ring.Rewinds);
        writer.PartitionEpochs(ring, ring.EpochOf);
        writer.Byte((byte)ring.Membership);
        writer.SizeLimits(ring.Buckets);
        writer.Flag(ring.ChosenSites is not null);
        if (ring.ChosenSites is { } sites)
            writer.List(sites, static (target, site) => target.Text(site));
        writer.SplitBrainProtections(ring.Buckets);
        writer.EvictionOrders(ring.Buckets);
        writer.Identity(ring);
        writer.BucketNames(ring.Paused);
        if (Version7.HasFeeds(ring.Level))
            writer.Feeds(ring.Buckets);
        if (ring.HasImageEpochs)
            writer.PartitionEpochs(ring, ring.ImageEpochOf);
    }

    private static void Identity(this WireWriter writer, Ring ring)
    {
        if (ring.Identity is not { } dataSets)
        {
            writer.Byte((byte)ClusterOrigin.Unidentified);
            return;
        }
        var restored = ring.StrongEpochs.Restored;
        writer.Byte((byte)(restored.IsNone ? ClusterOrigin.Founded : ClusterOrigin.Restored));
        writer.List(dataSets, static (target, dataSet) => target.Number(dataSet));
        if (!restored.IsNone)
            writer.Epoch(restored);
    }

    private static (ImmutableArray<ulong>? DataSets, RingEpoch Restored) Identity(this ref WireReader reader)
    {
        var origin = reader.Choice<ClusterOrigin>();
        if (origin == ClusterOrigin.Unidentified)
            return default;
        var dataSets = reader.List(Core.Placement.Ring.MaxMembers, 1, static (ref WireReader source) => source.Number());
        return (dataSets, origin == ClusterOrigin.Restored ? reader.Epoch() : RingEpoch.None);
    }

    public static Ring Ring(this ref WireReader reader)
    {
        var cluster = reader.Cluster();
        var epoch = reader.Epoch();
        var replicas = reader.Count(Core.Placement.Ring.MaxReplicas);
        var members = reader.List(
            Core.Placement.Ring.MaxMembers, MinMember, static (ref WireReader source) => source.Member());
        var partitions = reader.Items(PartitionId.MaxCount, itemSize: 1);
        var owners = reader.Owners(partitions, members);
        var isMoving = reader.Flag();
        var next = isMoving ? reader.Owners(partitions, members) : default;
        var phases = isMoving ? reader.Phases(partitions) : default;
        var removed = reader.List(WireLimits.MaxText, NodeId.Size, static (ref WireReader source) => source.Node());
        var buckets = reader.Catalogue();
        var clusterVersion = reader.HasMore ? reader.Count(ClusterVersion.Most) : ClusterVersion.First;
        if (reader.HasMore)
            buckets = reader.Placements(buckets);
        var strongEpochs = default(StrongEpochs);
        var accounts = AccountCatalogue.Empty;
        if (reader.HasMore)
        {
            strongEpochs = new StrongEpochs(reader.Epoch(), reader.Epoch());
            accounts = reader.Accounts();
        }
        ImmutableArray<RingEpoch> partitionEpochs = [];
        var membership = MembershipMode.Unset;
        ImmutableArray<string>? sites = null;
        if (reader.HasMore)
        {
            accounts = accounts.With(reader.Limits());
            strongEpochs = strongEpochs with { Rewinds = reader.Rewinds() };
            partitionEpochs = reader.PartitionEpochs(partitions, epoch);
            membership = reader.Choice<MembershipMode>();
            buckets = reader.SizeLimits(buckets);
            if (reader.Flag())
                sites = reader.List(SiteRules.MaxSites, 1, static (ref WireReader source) => source.Text());
        }
        ImmutableArray<ulong>? identity = null;
        var restored = RingEpoch.None;
        ImmutableArray<BucketName> paused = [];

        // A truncated ring of a served version must fail here, and not pass for one without these fields.
        if (reader.HasMore || ClusterVersion.IsServed(clusterVersion))
        {
            buckets = reader.EvictionOrders(reader.SplitBrainProtections(buckets));
            (identity, restored) = reader.Identity();
            paused = reader.BucketNames();
        }
        if (Version7.HasFeeds(clusterVersion))
            buckets = reader.Feeds(buckets);
        try
        {
            var ring = new Ring(cluster, epoch, replicas, members, owners, next, phases, removed, buckets)
            {
                Level = clusterVersion,
                StrongEpochs = strongEpochs with { Restored = restored },
                Accounts = accounts,
                Membership = membership,
                ChosenSites = sites,
                Identity = identity,
                Paused = paused,
            };
            return ring.WithPartitionEpochs(partitionEpochs, ring.HasImageEpochs ? reader.ImageEpochs(partitions, epoch) : []);
        }
        catch (ArgumentException wrong)
        {
            throw new WireFormatException($"invalid ring: {wrong.Message}");
        }
    }

    public static void Member(this WireWriter writer, RingMember member)
    {
        writer.Node(member.Id);
        writer.Text(member.Address);
        writer.Text(member.Rack);
        writer.Count(member.Weight);
        writer.Byte((byte)member.Status);
    }

    public static RingMember Member(this ref WireReader reader) => new(
        reader.Node(), reader.Text(), reader.Text(), reader.Count(RingMember.MaxWeight),
        reader.Choice<RingMemberStatus>());

    public static void Change(this WireWriter writer, RingChange change)
    {
        switch (change)
        {
            case RingChange.Join join:
                writer.Byte((byte)ChangeKind.Join);
                writer.Member(join.Member);
                writer.Count(join.Level);
                break;
            case RingChange.Leave leave:
                writer.Byte((byte)ChangeKind.Leave);
                writer.Node(leave.Leaver);
                break;
            case RingChange.Remove remove:
                writer.Byte((byte)ChangeKind.Remove);
                writer.Node(remove.Lost);
                break;
            case RingChange.Replace replace:
                writer.Byte((byte)ChangeKind.Replace);
                writer.Node(replace.Lost);
                writer.Member(replace.Member);
                writer.Count(replace.Level);
                break;
        }
    }

    public static RingChange Change(this ref WireReader reader) => reader.Choice<ChangeKind>() switch
    {
        ChangeKind.Join => new RingChange.Join(reader.Member()) { Level = reader.Count(ClusterVersion.Most) },
        ChangeKind.Leave => new RingChange.Leave(reader.Node()),
        ChangeKind.Remove => new RingChange.Remove(reader.Node()),
        ChangeKind.Replace =>
            new RingChange.Replace(reader.Node(), reader.Member()) { Level = reader.Count(ClusterVersion.Most) },
        _ => throw new UnreachableException(),
    };

    private static void Rewinds(this WireWriter writer, LogRewinds rewinds)
    {
        writer.Count(rewinds.Count);
        if (rewinds.Count == 0)
            return;
        writer.List(rewinds.Groups, static (target, group) =>
        {
            target.Epoch(group.Epoch);
            target.Flag(!group.OnlySurvivor.IsNone);
            if (!group.OnlySurvivor.IsNone)
                target.Node(group.OnlySurvivor);
            target.List(group.Partitions, static (list, partition) => list.Partition(partition));
        });
    }

    private static LogRewinds? Rewinds(this ref WireReader reader)
    {
        var count = reader.Count(LogRewinds.MaxCount);
        return count > 0
            ? new LogRewinds(count, reader.List(PartitionId.MaxCount, 1, static (ref WireReader source) => new RewoundLogs(
                source.Epoch(), source.Flag() ? source.Node() : NodeId.None,
                source.List(PartitionId.MaxCount, 1, static (ref WireReader list) => list.Partition()))))
            : null;
    }

    private static void PartitionEpochs(this WireWriter writer, Ring ring, Func<PartitionId, RingEpoch> epochOf)
    {
        var hasOlder = ring.Partitions.Any(partition => epochOf(partition) != ring.Epoch);
        writer.Flag(hasOlder);
        for (var i = 0; hasOlder && i < ring.PartitionCount; i++)
            writer.Number(ring.Epoch.Number - epochOf(new PartitionId(i)).Number);
    }

    private static ImmutableArray<RingEpoch> ImageEpochs(this ref WireReader reader, int count, RingEpoch epoch)
    {
        var epochs = reader.PartitionEpochs(count, epoch);
        return epochs.IsEmpty ? [.. Enumerable.Repeat(epoch, count)] : epochs;
    }

    private static ImmutableArray<RingEpoch> PartitionEpochs(this ref WireReader reader, int count, RingEpoch epoch)
    {
        if (!reader.Flag())
            return [];
        var epochs = ImmutableArray.CreateBuilder<RingEpoch>(count);
        for (var i = 0; i < count; i++)
        {
            var age = reader.Number();
            if (age >= epoch.Number)
                throw new WireFormatException("a partition's epoch precedes the first ring");
            epochs.Add(epoch with { Number = epoch.Number - age });
        }

        return epochs.MoveToImmutable();
    }

    private static ImmutableArray<NodeId> Owners(this ref WireReader reader, int count, ImmutableArray<RingMember> members)
    {
        if (members.IsEmpty)
            throw new WireFormatException("a ring has no members");
        var owners = ImmutableArray.CreateBuilder<NodeId>(count);
        for (var i = 0; i < count; i++)
            owners.Add(members[reader.Count(members.Length - 1)].Id);
        return owners.MoveToImmutable();
    }

    private static ImmutableArray<MovePhase> Phases(this ref WireReader reader, int count)
    {
        var phases = ImmutableArray.CreateBuilder<MovePhase>(count);
        for (var i = 0; i < count; i++)
            phases.Add(reader.Choice<MovePhase>());
        return phases.MoveToImmutable();
    }

    private enum ChangeKind : byte
    {
        Join = 1,
        Leave = 2,
        Remove = 3,
        Replace = 4,
    }
}
