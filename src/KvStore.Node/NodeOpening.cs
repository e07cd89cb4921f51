using Akka.Actor;
using Akka.Remote;
using KvStore.Core.Binary;
using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Data;
using KvStore.Node.Accounts;
using KvStore.Node.Disk;
using KvStore.Node.Embedding;
using KvStore.Node.Links;
using KvStore.Node.Membership;
using KvStore.Node.Settings;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Transport;
using KvStore.Wire;

namespace KvStore.Node;

/// <summary>The part of a node's start that precedes its actors: it opens the data, and determines the node's cluster.</summary>
internal static class NodeOpening
{
    /// <summary>An attempt to open the data replays the commit log, so it is not repeated every second for long.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(4);

    /// <summary>Completes synchronously, unless the node is restored, or waits for disk space or for other nodes.</summary>
    public static async Task<NodeContext> Open(
        ActorSystem system, NodeSettings settings, NodeStartup startup, Discovery? discovery, StartProgress progress)
    {
        if (SocketTransport.Of(system)?.Tls?.WhyNoNode is { } unfit) throw new SettingsException([unfit.TrimEnd('.')]);
        startup = Completed(system, settings, startup);
        var disk = NodeDisk.Get(system);
        var restore = settings.Restore is null ? null : new StartupRestore(system, settings, startup);
        if (restore is not null) await restore.Run(progress.Enter);
        if (startup.Init && settings.Id.IsNone && settings.Cluster.Members.Count > 0
            && IsEmpty(settings.Storage.Directory, startup.FileSystem))
            throw new SettingsException(
                [$"kv-store.node.id: is not set, and {settings.Storage.Directory} is empty, so there is no id. "
                    + "Set it to the id that this node has in kv-store.cluster.members"]);
        var mayFoundWithRack = startup.Init && settings.Cluster is { Members.Count: > 0, Rack.Length: > 0 };
        if (mayFoundWithRack && IsEmpty(settings.Storage.Directory, startup.FileSystem)) SettingsCheck.CheckFounder(settings);
        // A founder's directory may be empty only when the cluster is new.
        var mayBeEmpty = startup.Init || settings.Cluster.Members.Count == 0;
        var spaceWait = new SpaceWait(system, settings.Storage.Directory) { Announce = startup.Announce };
        await RetryUntilSpace(
            system, spaceWait, "open its data",
            () => FormerData.Open(system, settings, startup, () => OpenData(disk, settings, startup, mayBeEmpty)));
        var data = disk.Data;
        restore?.RequireRestored(data.Identity.Cluster);
        CheckAuthorities(system, data);
        settings = settings.Of(data.Identity.Node);
        var network = startup.Network?.Invoke(system) ?? new RemotingNetwork(system, settings.Links, settings.Shards);
        var own = network.Self;
        // The member list of a restored cluster may be that of the original, and would give the original's id.
        var isRestored = RestoredRing.IsRestored(data.Identity.Cluster);
        var isListed = settings.Cluster.Members.Count > 0 && !isRestored;
        var first = isListed ? StaticRing.Of(settings, startup, data.Identity.Cluster) : null;
        if (discovery is not null)
        {
            progress.Enter(StartSteps.Discovery);
            // Guests are restricted during the wait too.
            if (settings.Cluster.Seeds.Count > 0) network.Introduce(data.Identity.Cluster, settings.Id, startup.JoinsByItself);
            // Discovery shows the first ring to nodes that are not members, and a restored one has the accounts.
            if (!isRestored && data.FirstRing is { } stored) discovery.Decide(WireCodec.DecodeRing(stored));
            var formed = await discovery.Run(JoiningMember(own, settings), isListed || !data.Identity.Cluster.IsNone, startup);
            if (!isListed)
            {
                first = formed;
                startup = startup with { Init = formed is not null };
            }
        }
        if (isRestored && data.FirstRing is { } planned)
        {
            first = WireCodec.DecodeRing(planned);
            startup = startup with { Init = true };
        }
        progress.Enter(StartSteps.Ring);
        if (first is not null)
            await RetryUntilSpace(system, spaceWait, "record its cluster", () => data.Join(
                first.Cluster, InitialMetaOf(settings, first, startup.Init), isListed ? null : WireCodec.EncodeRing(first)));

        network.Introduce(data.Identity.Cluster, settings.Id, startup.JoinsByItself);
        var self = first?.Member(settings.Id) ?? JoiningMember(own, settings);
        if (own.HasGlobalScope) self = self with { Address = HostAndPortOf(own) };
        var peers = own.HasGlobalScope
            ? new Peers(system.Name, settings.Id) { Protocol = own.Protocol }
            : new Peers(system.Name, settings.Id);
        var context = new NodeContext(settings, self, new NodeStart(data.StartNumber), disk, peers, network)
        {
            StartedAt = system.Scheduler.Now,
            DataSetId = data.Identity.DataSet,
            FileSystem = startup.FileSystem,
            First = first,
            Seeds = () => discovery?.Members is [_, ..] found ? Array.ConvertAll(found, HostAndPortOf) : settings.Cluster.Seeds,
            IsFounder = startup.Init,
            JoinsByItself = startup.JoinsByItself,
            Highest = startup.Highest,
            ReplicaOptions = startup.ReplicaOptions,
            OnWriteAcknowledged = startup.OnWriteAcknowledged,
            LogOptions = startup.LogOptions,
        };
        context.Descriptions.Own = new NodeDescription { Level = startup.Highest };
        // A node that has been removed may have got its last ring as a client does, without the accounts.
        context.Ring.BeforePublish = ring =>
        {
            if (ring.Contains(context.Self.Id)) context.Accounts.OnCatalogue(ring.Accounts);
        };
        if (SocketTransport.Of(system)?.Tls is { } tls)
            context.Accounts.Changed += () => _ = tls.Trusted.OnRevocations(context.Accounts.IsRevoked);
        return context;
    }

    private static void CheckAuthorities(ActorSystem system, DataSet data)
    {
        if (SocketTransport.Of(system)?.Tls is not { } tls) return;
        var history = new AuthorityHistory(data, CaFileUser.Remoting, system.Log);
        history.Admit(tls.Keys);
        tls.Reloaded += history.Record;
    }

    /// <summary>Repeats a step until it has found space. Completes synchronously if the first attempt does.</summary>
    /// <exception cref="NodeStoppedException">The actor system has terminated.</exception>
    private static async Task RetryUntilSpace(ActorSystem system, SpaceWait wait, string purpose, Action step)
    {
        var pause = SpaceWait.ShortestPause;
        while (!wait.Try(purpose, step))
        {
            var elapsed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            system.Scheduler.Advanced.ScheduleOnce(pause, elapsed.SetResult);
            await Task.WhenAny(elapsed.Task, system.WhenTerminated);
            if (system.WhenTerminated.IsCompleted)
                throw new NodeStoppedException(
                    "The actor system terminated while this node waited for disk space. Its data was not harmed.");
            if (pause < LongestPause) pause *= 2;
        }
    }

    private static DataSet OpenData(NodeDisk disk, NodeSettings settings, NodeStartup startup, bool mayBeEmpty)
    {
        try
        {
            var data = disk.Open(settings, startup, mayBeEmpty);
            // No other node can replace the range tombstones, which an iterator loads, or this node's votes on the ring.
            data.Store.NewIterator().Dispose();
            JournalReads.CheckReadable(data.Store, RingRecord.Journal);
            return data;
        }
        catch (CorruptionException damage)
        {
            throw new StorageException(
                $"{damage.File} is damaged at offset {damage.Offset}: {damage.Detail}. This node cannot start without that data. "
                + "No data was changed. Replace it by a node with a new id and an empty data directory (kv replace). "
                + "If no other node has a copy, restore a backup.", damage);
        }
        catch (UnsupportedFormatException unknown)
        {
            throw new StorageException(
                $"{unknown.Message} If a newer release wrote the file, use that release. "
                + "Otherwise it is damaged: replace this node (kv replace).", unknown);
        }
    }

    private static NodeStartup Completed(ActorSystem system, NodeSettings settings, NodeStartup startup)
    {
        // In memory, every start is a first start. A caller that supplies its own file system controls what persists.
        if (settings.Storage.InMemory && startup.FileSystem is RealFileSystem)
            startup = startup with { FileSystem = new MemoryFileSystem(), Init = true };
        if (settings.Cluster.MaxLevel is { } held)
            startup = startup with { Highest = Math.Min(held, startup.Highest) };
        if (settings.Cluster.InitialNodes == 0 || !startup.FreshId.IsNone) return startup;
        // The actor system's UID is random, and no two nodes start at one address at the same time.
        var address = System.Text.Encoding.UTF8.GetBytes($"{((ExtendedActorSystem)system).Provider.DefaultAddress}");
        var uid = (ulong)AddressUidExtension.Uid(system);
        var time = (ulong)system.Scheduler.Now.UtcTicks;
        return startup with { FreshId = new NodeId(StableHash.Of(address, uid), StableHash.Of(address, time)) };
    }

    /// <summary>
    /// Checked before opening the data: a directory initialized with an id that is not in the member list would be unusable.
    /// </summary>
    private static bool IsEmpty(string directory, IFileSystem files) =>
        !files.DirectoryExists(directory) || files.List(directory).All(StorePaths.IsOfTheSystem);

    /// <summary>Builds the ring member for a node that is not in the member list, from its remoting address.</summary>
    private static RingMember JoiningMember(Address address, NodeSettings settings) =>
        RingMember.Of(settings.Id, HostAndPortOf(address), settings.Cluster.Rack);

    private static string HostAndPortOf(Address address) => $"{address.Host}:{address.Port}";

    /// <summary>
    /// Returns the initial state of this node's empty replicas: complete in a new cluster, otherwise waiting to be filled.
    /// </summary>
    private static IEnumerable<(PartitionId Partition, ReplicaMeta Meta)> InitialMetaOf(
        NodeSettings settings, Ring ring, bool init) =>
        ring.PartitionsOf(settings.Id, ring.Replicas)
            .Select(partition => (partition, (init ? ReplicaMeta.New : ReplicaMeta.ToBeFilled) with { Fence = ring.Epoch }));
}
