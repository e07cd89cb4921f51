using Akka.Actor;
using Akka.Event;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.AntiEntropy;
using KvStore.Node.Clocks;
using KvStore.Node.Listing;

namespace KvStore.Node.Replication;

/// <summary>Creates and connects the components of one replica. Owned by a <see cref="ReplicaServer"/>.</summary>
internal sealed class ReplicaComponents
{
    public ReplicaComponents(
        ReplicaContext context, ReplicaShardView slot, ActorSystem system, IActorRef parent, ILoggingAdapter log)
    {
        var partition = slot.Address.Partition;
        var events = system.EventStream;
        var clock = new PartitionClock(NodeClock.Get(system), context.Current, context.Peers, partition);
        Partition = partition;
        Slot = slot;
        Session = new ReplicaSession(context, this);
        Calls = new ReplicaCalls(slot);
        Lifecycle = new ReplicaLifecycle(slot.Address, slot.Postponed);
        Disk = new ReplicaDisk(context, partition, slot) { TreeMark = () => TreeSaver!.Mark };
        TreeSaver = new TreeSaver(partition, context.Options, Disk.WriteWithReserve);
        Counts = new PartitionCounts(context, partition, slot, DataKeys.StateCounts(partition), Disk.Write);
        Indexes = new KeyIndexes(context, partition, Disk.Send, Disk.ReadNames, (records, done) => Host!.Write(records, done));
        Driver = new ReplicaDriver(context, slot, Disk, Counts, Indexes, TreeSaver, Calls, clock, Session.BeginFetch, log);
        Reporter = new ReplicaReporter(partition, context.Disk, parent, events);
        var owner = new UpkeepRequests.Owner(slot, events, Session.Perform, Session.WhenOpen);
        Host = new UpkeepRequests(context, partition, Driver, Disk, Indexes, Calls, owner);
        Fill = new ReplicaFilling(context, Host);
        Images = new ReplicaImages(context, this);
        Vacancy = new ReplicaVacancy(context, this);
        Scrub = new ReplicaScrub(Driver, Disk, onDueEntryMissing: () => Reaping!.DistrustIndex(), log);
        Closing = new ReplicaClosing(Host, context.Settings.AntiEntropy, context.Current);
        Exchanges = new ReplicaExchanges(Host, context.Settings.AntiEntropy, context.Peers)
        {
            Fill = Fill, Closing = Closing, MaxScale = context.Settings.Memory.MaxRepairScale,
        };
        Fill.Exchanges = Exchanges;
        Reaping = new ReplicaReaping(Host, context.Settings.AntiEntropy) { Closing = Closing };
        Retirement = new ReplicaRetirement(Host, context.Settings.AntiEntropy);
        Fetches = new ReplicaFetches(Host, context, slot.Address, Host.WritePages);
        Repair = new ReplicaRepair(context, partition, Disk, Driver, slot.Timers);
        Sources = new CellSources(Host, context.Disk.Store);
        Reservations = new ReplicaReservations(Host, context, slot.Address);
        Voting = new ReplicaVoting(context, slot.Address, Driver, Calls);
    }

    public PartitionId Partition { get; }

    public ReplicaShardView Slot { get; }

    public ReplicaSession Session { get; }

    public ReplicaCalls Calls { get; }

    public ReplicaLifecycle Lifecycle { get; }

    public ReplicaDisk Disk { get; }

    public PartitionCounts Counts { get; }

    public KeyIndexes Indexes { get; }

    public TreeSaver TreeSaver { get; }

    public ReplicaScrub Scrub { get; }

    public ReplicaDriver Driver { get; }

    public ReplicaReporter Reporter { get; }

    public UpkeepRequests Host { get; }

    public ReplicaExchanges Exchanges { get; }

    public ReplicaReaping Reaping { get; }

    public ReplicaRetirement Retirement { get; }

    public ReplicaClosing Closing { get; }

    public ReplicaFetches Fetches { get; }

    public ReplicaFilling Fill { get; }

    public ReplicaImages Images { get; }

    public ReplicaVacancy Vacancy { get; }

    public CellSources Sources { get; }

    public ReplicaRepair Repair { get; }

    public ReplicaReservations Reservations { get; }

    public ReplicaVoting Voting { get; }
}
