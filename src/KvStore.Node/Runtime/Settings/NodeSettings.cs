using System.Collections.Immutable;
using Akka.Configuration;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.Membership;
using KvStore.Core.Placement;
using KvStore.Redis.Commands.Keys;

namespace KvStore.Node.Settings;

/// <summary>The validated settings of a node: section <c>kv-store</c>, except for the listeners.</summary>
internal sealed record NodeSettings(
    NodeId Id, ClusterSettings Cluster, QuorumSettings Quorum, TimeoutSettings Timeouts, LimitSettings Limits,
    StorageSettings Storage)
{
    internal const int MaxShards = 64;

    private const int MaxAutomaticShards = 8;

    /// <summary>Section <c>kv-store.links</c>.</summary>
    public required LinkOptions Links { get; init; }

    /// <summary>Section <c>kv-store.hints</c>.</summary>
    public required HintSettings Hints { get; init; }

    /// <summary>Section <c>kv-store.anti-entropy</c>.</summary>
    public required AntiEntropySettings AntiEntropy { get; init; }

    /// <summary>Section <c>akka.remote.dot-netty.tcp</c>.</summary>
    public required RemotingSettings Remoting { get; init; }

    internal MemoryBudget Memory { get; init; } = MemoryBudget.Automatic(null, ProcessMemory.Available, isStandalone: false);

    internal RestoreSettings? Restore { get; init; }

    internal EventClasses KeyspaceEvents { get; init; }

    internal DefaultAccountMode DefaultAccount { get; init; }

    /// <summary>The remoting port needs it before the HTTP port opens, or it would admit clients without it meanwhile.</summary>
    internal string HttpPassword { get; init; } = "";

    /// <summary>Whether the Redis port or the console has a password.</summary>
    internal bool HasOtherPassword { get; init; }

    /// <inheritdoc cref="SettingsReader.IsGiven"/>
    internal Func<string, bool> IsGiven { get; init; } = static _ => false;

    internal int MinPasswordLength { get; init; } = PasswordHash.MinPasswordBytes;

    /// <summary>
    /// The number of replica shards, log shards and coordinators. Partition p belongs to number p % Shards. An automatic number
    /// is 1 until <see cref="ForThreads"/> has chosen it.
    /// </summary>
    internal int Shards
    {
        get => ChosenShards ?? 1;
        init => ChosenShards = value;
    }

    private int? ChosenShards { get; init; }

    /// <exception cref="SettingsException">The settings are invalid. The message lists every error.</exception>
    public static NodeSettings Read(Config config)
    {
        var reader = new SettingsReader(config);
        var settings = Read(reader);
        reader.ThrowIfAny();
        return settings;
    }

    private static bool HasConsolePassword(SettingsReader reader) =>
        reader.Flag("kv-store.listeners.console.enabled") && reader.OfTheRuntime("petabridge.cmd.password") is { Length: > 0 };

    /// <summary>Reads the settings and leaves any errors in the reader. The result is valid only if there are none.</summary>
    public static NodeSettings Read(SettingsReader reader)
    {
        var cluster = ClusterSettings.Read(reader);
        var memory = MemoryBudget.Read(reader);
        var settings = new NodeSettings(
            ReadId(reader), cluster, QuorumSettings.Read(reader), TimeoutSettings.Read(reader), LimitSettings.Read(reader),
            StorageSettings.Read(reader, memory))
        {
            Memory = memory,
            Restore = RestoreSettings.Read(reader),
            ChosenShards = ReadShards(reader),
            KeyspaceEvents = ReadKeyspaceEvents(reader),
            DefaultAccount = ReadDefaultAccount(reader),
            HttpPassword = reader.Verbatim("kv-store.listeners.http.password"),
            HasOtherPassword = reader.Verbatim("kv-store.listeners.resp.password").Length > 0 || HasConsolePassword(reader),
            IsGiven = reader.IsGiven,
            MinPasswordLength = reader.Int(PasswordHash.MinLengthSetting, 0, 32),
            Links = LinkSettings.Read(reader, memory),
            Hints = HintSettings.Read(reader, memory),
            AntiEntropy = AntiEntropySettings.Read(reader),
            Remoting = RemotingSettings.Read(reader),
        };
        if (!settings.Id.IsNone && cluster.Members.Count > 0 && cluster.Members.All(member => member.Id != settings.Id))
            reader.Mistake("kv-store.node.id", "is not in kv-store.cluster.members");
        if (!cluster.Sites.IsEmpty && settings.Quorum.N < 2 && reader.AreGood("kv-store.quorum.n"))
            reader.Mistake("kv-store.quorum.n", "is 1, and kv-store.cluster.sites needs at least 2 copies");
        if (settings is { Restore: not null, Storage.InMemory: true })
            reader.Mistake(RestoreSettings.PlanPath, "needs a data directory. Turn kv-store.storage.in-memory off");
        return settings;
    }

    /// <summary>The same settings, with the data directory and the paths of a restore taken relative to a folder.</summary>
    public NodeSettings Under(string folder) => this with
    {
        Storage = Storage with { Directory = Path.Combine(folder, Storage.Directory) },
        Restore = Restore?.Under(folder),
    };

    /// <summary>Returns the same settings with the node id from the data directory.</summary>
    /// <exception cref="SettingsException">The id is not in the member list.</exception>
    public NodeSettings Of(NodeId id) =>
        Cluster.Members.Count == 0 || Cluster.Members.Any(member => member.Id == id)
            ? this with { Id = id }
            : throw new SettingsException([$"kv-store.cluster.members: does not have this node, {id}"]);

    /// <summary>Returns the same settings, with an automatic number of shards chosen for the threads that run actors.</summary>
    internal NodeSettings ForThreads(int threads) =>
        this with { Shards = ChosenShards ?? Math.Clamp(threads / 2, 1, MaxAutomaticShards) };

    internal static DefaultAccountMode ReadDefaultAccount(SettingsReader reader)
    {
        const string path = "kv-store.accounts.default";
        var text = reader.Text(path);
        if (text is "on" or "true") return DefaultAccountMode.On;
        if (text is "off" or "false") return DefaultAccountMode.Off;
        if (text != "auto" && reader.AreGood(path)) reader.Mistake(path, $"'{text}' is not auto, on or off");
        return DefaultAccountMode.Auto;
    }

    private static int? ReadShards(SettingsReader reader)
    {
        const string path = "kv-store.node.shards";
        return reader.Text(path) == "auto" ? null : reader.Int(path, 1, MaxShards);
    }

    private static EventClasses ReadKeyspaceEvents(SettingsReader reader)
    {
        const string path = "kv-store.node.notify-keyspace-events";
        if (EventClassNames.TryParse(reader.Text(path), out var classes) is { } wrong) reader.Mistake(path, wrong.TrimEnd('.'));
        return classes;
    }

    /// <summary>Reads the node id. Returns none if the data directory is to supply it.</summary>
    private static NodeId ReadId(SettingsReader reader)
    {
        const string path = "kv-store.node.id";
        var text = reader.Text(path);
        if (text.Length == 0) return NodeId.None;
        if (!NodeId.TryParse(text, out var id)) reader.Mistake(path, "must be 32 hexadecimal digits, not all 0, or empty");
        return id;
    }
}

/// <summary>Section <c>kv-store.cluster</c>.</summary>
internal sealed record ClusterSettings(string Name, int Partitions, IReadOnlyList<MemberAddress> Members, string Secret)
{
    /// <summary>Where a node looks for the others, as HOST:PORT. A name may have many addresses.</summary>
    public IReadOnlyList<string> Seeds { get; init; } = [];

    /// <summary>The failure domain of a joining node.</summary>
    public string Rack { get; init; } = "";

    /// <summary>The key placement of a new cluster's default bucket.</summary>
    public KeyPlacement Placement { get; init; } = KeyPlacement.Tag;

    /// <summary>The policy of a new cluster's default bucket.</summary>
    public BucketPolicy Policy { get; init; } = BucketPolicy.Siblings;

    /// <summary>Whether a new cluster's default bucket has <see cref="BucketDefinition.SplitBrainProtection"/>.</summary>
    public bool SplitBrainProtection { get; init; } = true;

    /// <summary>The highest cluster version that this node allows, or null for no limit.</summary>
    public int? MaxLevel { get; init; }

    /// <summary>Whether <see cref="Rack"/> may be the zone of a Kubernetes pod, which no operator has set.</summary>
    internal bool RackFollowsZone { get; init; }

    /// <summary>The number of nodes with which a cluster forms without a member list; 0 if it does not.</summary>
    internal int InitialNodes { get; init; }

    /// <summary>Whether such a node joins an existing cluster without an operator's commit.</summary>
    internal bool JoinsAutomatically { get; init; }

    /// <summary>The lost member whose place such a node takes, as HOST:PORT or the start of its id; empty for none.</summary>
    internal string Replaces { get; init; } = "";

    /// <summary>Whether this node asks for automatic membership.</summary>
    internal bool IsMembershipAutomatic { get; init; }

    /// <summary>The time for which a member must be unreachable before it is removed automatically.</summary>
    internal TimeSpan RemoveAfter { get; init; } = MembershipPolicy.DefaultRemoveAfter;

    /// <summary>The sites that this node asks for, the preferred one first; empty for none.</summary>
    internal ImmutableArray<string> Sites { get; init; } = [];

    /// <summary>Whether no setting names this node, so that it gets a new id with an empty data directory.</summary>
    internal bool GeneratesId { get; init; }

    private const int MinSecret = 16;

    internal static ClusterSettings Read(SettingsReader reader)
    {
        const string path = "kv-store.cluster.members";
        var partitions = reader.Int("kv-store.cluster.partitions", Ring.MinPartitions, PartitionId.MaxCount);
        if (reader.AreGood("kv-store.cluster.partitions") && !int.IsPow2(partitions))
            reader.Mistake("kv-store.cluster.partitions", $"{partitions} is not a power of two");
        var members = new List<MemberAddress>();
        foreach (var text in reader.Texts(path))
        {
            if (!MemberAddress.TryParse(text, out var member, out var error)) reader.Mistake(path, error);
            else if (members.Any(other => other.Id == member.Id)) reader.Mistake(path, $"{member.Id} is there twice");
            else members.Add(member);
        }
        const string seedsPath = "kv-store.cluster.seeds";
        var seeds = reader.Texts(seedsPath);
        foreach (var seed in seeds)
            if (!SeedAddress.IsGood(seed, out var error)) reader.Mistake(seedsPath, error);
        var initialNodes = ReadInitialNodes(reader, hasMembers: members.Count > 0, hasSeeds: seeds.Count > 0);
        if (members.Count == 0 && seeds.Count == 0 && initialNodes == 0)
            reader.Mistake(
                path,
                "is empty, and so is kv-store.cluster.seeds. "
                + "Set seeds, and for a new cluster also kv-store.cluster.initial-nodes");
        return new ClusterSettings(reader.Text("kv-store.cluster.name"), partitions, members, ReadSecret(reader))
        {
            Seeds = [.. seeds],
            InitialNodes = initialNodes,
            JoinsAutomatically = reader.Flag("kv-store.cluster.join-automatically"),
            Replaces = reader.Text("kv-store.cluster.replaces"),
            GeneratesId = members.Count == 0 && reader.Text("kv-store.node.id").Length == 0,
            IsMembershipAutomatic = ReadIsAutomatic(reader),
            RemoveAfter = reader.Duration("kv-store.cluster.remove-after", TimeSpan.FromSeconds(5), TimeSpan.FromDays(30)),
            Rack = reader.Text("kv-store.node.rack"),
            RackFollowsZone = reader.Verbatim("kv-store.kubernetes.zone-label").Length > 0,
            Sites = ReadSites(reader, isListed: members.Count > 0),
            Placement = ReadPlacement(reader),
            Policy = ReadPolicy(reader),
            SplitBrainProtection = reader.Flag("kv-store.cluster.split-brain-protection"),
            MaxLevel = ReadMaxLevel(reader),
        };
    }

    private static int? ReadMaxLevel(SettingsReader reader)
    {
        const string path = "kv-store.node.max-cluster-version";
        var highest = reader.Int(path, 0, ClusterVersion.Most);
        if (highest == 0) return null;

        // The node would convert its data, and so prevent the downgrade that the setting is meant to allow.
        if (!ClusterVersion.IsServed(highest))
            reader.Mistake(
                path,
                $"this release needs version {ClusterVersion.Lowest} or higher. "
                + $"Remove the setting, or run the previous release to stay at version {highest}");
        return highest;
    }

    private static ImmutableArray<string> ReadSites(SettingsReader reader, bool isListed)
    {
        const string path = "kv-store.cluster.sites", rackPath = "kv-store.node.rack";
        ImmutableArray<string> sites = [.. reader.Texts(path)];
        if (SiteRules.ProblemOf(sites) is { } problem) reader.Mistake(path, problem.TrimEnd('.'));
        else if (!sites.IsEmpty && !isListed && reader.Text(rackPath) is var rack && !sites.Contains(rack))
            reader.Mistake(rackPath, $"'{rack}' is not in {path}. Set it to this node's site: {string.Join(", ", sites)}");
        return sites;
    }

    private static bool ReadIsAutomatic(SettingsReader reader)
    {
        const string path = "kv-store.cluster.membership";
        var mode = reader.Text(path);
        if (mode is not ("manual" or "automatic") && reader.AreGood(path))
            reader.Mistake(path, $"'{mode}' is neither manual nor automatic");
        return mode == "automatic";
    }

    private static int ReadInitialNodes(SettingsReader reader, bool hasMembers, bool hasSeeds)
    {
        const string path = "kv-store.cluster.initial-nodes";
        var count = reader.Int(path, 0, Ring.MaxMembers);
        if (count > 0 && hasMembers) reader.Mistake(path, "takes the place of kv-store.cluster.members. Leave that empty");
        else if (count > 0 && reader.IsStandalone && !hasSeeds)
            reader.Mistake(path, "needs kv-store.cluster.seeds: the HOST:PORT of the nodes, or of a DNS name for all of them");
        else if (count > 0 && hasSeeds && RemotingSettings.AdvertisesWildcard(reader))
            reader.Mistake(
                path, "needs an address at which the others reach this node. Set akka.remote.dot-netty.tcp.public-hostname");
        // A founder that has lost its data would be taken for a new one, whose empty replicas are complete.
        else if (count > 0 && reader.Text("kv-store.node.id").Length > 0)
            reader.Mistake(path, "makes each node generate its id. Leave kv-store.node.id empty");
        return count;
    }

    private static KeyPlacement ReadPlacement(SettingsReader reader)
    {
        const string path = "kv-store.cluster.placement";
        var placement = PlacementNames.Find(reader.Text(path));
        if (placement is null && reader.AreGood(path)) reader.Mistake(path, $"must be {PlacementNames.All}");
        return placement ?? KeyPlacement.Tag;
    }

    private static BucketPolicy ReadPolicy(SettingsReader reader)
    {
        const string path = "kv-store.cluster.policy";
        var policy = PolicyNames.Find(reader.Text(path));
        if (policy is null && reader.AreGood(path)) reader.Mistake(path, $"must be {PolicyNames.All}");
        return policy ?? BucketPolicy.Siblings;
    }

    private static string ReadSecret(SettingsReader reader)
    {
        const string path = "kv-store.cluster.secret";
        // Dropping even a final line break would ruin the access keys that were encrypted with it.
        var secret = reader.Verbatim(path);
        if (secret.Length is > 0 and < MinSecret)
            reader.Mistake(path, $"has {secret.Length} characters, and needs at least {MinSecret}, or none");
        return secret;
    }
}

/// <summary>Section <c>kv-store.quorum</c>.</summary>
internal sealed record QuorumSettings(int N, int R, int W, bool Sloppy)
{
    internal static QuorumSettings Read(SettingsReader reader)
    {
        var quorum = new QuorumSettings(
            reader.Int("kv-store.quorum.n", 1, Ring.MaxReplicas),
            reader.Int("kv-store.quorum.r", 1, Ring.MaxReplicas),
            reader.Int("kv-store.quorum.w", 1, Ring.MaxReplicas),
            reader.Flag("kv-store.quorum.sloppy"));
        if (reader.AreGood("kv-store.quorum.n", "kv-store.quorum.r") && quorum.R > quorum.N)
            reader.Mistake("kv-store.quorum.r", $"is {quorum.R}, and cannot be more than n, which is {quorum.N}");
        if (reader.AreGood("kv-store.quorum.n", "kv-store.quorum.w") && quorum.W > quorum.N)
            reader.Mistake("kv-store.quorum.w", $"is {quorum.W}, and cannot be more than n, which is {quorum.N}");
        return quorum;
    }
}

/// <summary>Section <c>kv-store.timeouts</c>.</summary>
internal sealed record TimeoutSettings(TimeSpan Request, TimeSpan Replica, TimeSpan Hedge, TimeSpan GossipInterval)
{
    /// <summary>The delay after which a node counts as slow.</summary>
    internal TimeSpan SlowNode { get; init; } = TimeSpan.FromMilliseconds(250);

    internal static TimeoutSettings Read(SettingsReader reader)
    {
        var timeouts = new TimeoutSettings(
            reader.Duration("kv-store.timeouts.request", TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(1)),
            reader.Duration("kv-store.timeouts.replica", TimeSpan.FromMilliseconds(5), TimeSpan.FromMinutes(1)),
            reader.Duration("kv-store.timeouts.hedge", TimeSpan.FromMilliseconds(1), TimeSpan.FromMinutes(1)),
            reader.Duration("kv-store.timeouts.gossip-interval", TimeSpan.FromMilliseconds(50), TimeSpan.FromMinutes(1)))
        {
            SlowNode = reader.Duration("kv-store.timeouts.slow-node", TimeSpan.FromMilliseconds(50), TimeSpan.FromMinutes(1)),
        };
        if (reader.AreGood("kv-store.timeouts.request", "kv-store.timeouts.replica") && timeouts.Replica > timeouts.Request)
            reader.Mistake(
                "kv-store.timeouts.replica",
                $"{timeouts.Replica} cannot be longer than kv-store.timeouts.request ({timeouts.Request})");
        if (reader.AreGood("kv-store.timeouts.replica", "kv-store.timeouts.hedge") && timeouts.Hedge > timeouts.Replica)
            reader.Mistake(
                "kv-store.timeouts.hedge",
                $"{timeouts.Hedge} cannot be longer than kv-store.timeouts.replica ({timeouts.Replica})");
        return timeouts;
    }
}

/// <summary>Section <c>kv-store.limits</c>.</summary>
internal sealed record LimitSettings(int ValueBytes, int RequestsInFlight)
{
    /// <summary>
    /// The maximum of <see cref="ValueBytes"/>. Three such values, from three sides of a network partition, fit in one replicated
    /// state.
    /// </summary>
    public const int LargestString = Core.Calls.RestoreBatch.MaxValueBytes;

    /// <summary>The default of <see cref="ValueBytes"/>. Earlier releases accept it in plain .NET writes.</summary>
    public const int LargestValue = 4 * 1024 * 1024;

    internal static LimitSettings Read(SettingsReader reader) => new(
        (int)reader.Bytes("kv-store.limits.value-bytes", 1, LargestString),
        reader.Int("kv-store.limits.requests-in-flight", 1, 1_000_000));
}
