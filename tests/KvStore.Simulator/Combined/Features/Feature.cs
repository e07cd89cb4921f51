using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Simulator.Applications;
using KvStore.Simulator.Atomicity;
using KvStore.Simulator.Histories;
using KvStore.Simulator.Objects;
using KvStore.Simulator.Redis;
using KvStore.Simulator.Tables;
using KvStore.Simulator.Users;

namespace KvStore.Simulator.Combined.Features;

/// <summary>A workload from which a <see cref="Mix"/> draws. No two features use the same key.</summary>
/// <param name="Name">Its row in the <see cref="Coverage"/>.</param>
/// <param name="Create">Creates its clients for a cluster that has started.</param>
internal sealed record Feature(string Name, Func<Testbed, Workload> Create)
{
    private static readonly BucketPolicy[] Available = [BucketPolicy.Siblings, BucketPolicy.LastWriterWins];
    private static readonly BucketPolicy[] Policies = [.. Available, BucketPolicy.Strong];

    /// <summary>Writes and deletes at every port, checked against a user's expectations.</summary>
    public static Feature DefaultBucket { get; } = new("all ports, default", testbed => Users(testbed, BucketName.Default));

    /// <summary>A continuous backup, with logical and physical restores.</summary>
    public static Feature Backup { get; } = new("backup and restores", BackupRun.Of);

    /// <summary>These also follow the writes of the other features, so every seed adds one to those.</summary>
    public static IReadOnlyList<Feature> Feeds { get; } = [.. Each("change feed", Policies, FeedRun.Of)];

    /// <summary>The features beside <see cref="Feeds"/>.</summary>
    public static IReadOnlyList<Feature> All { get; } =
    [
        DefaultBucket,
        new("all ports, lww", testbed => Users(testbed, BucketName.Create(PolicyNames.Of(BucketPolicy.LastWriterWins)))),
        .. Each("transactions", Policies, (testbed, policy) =>
            Atomic(testbed, new BankWorkload(ClientOf(testbed, policy), () => testbed.Mix.HasFallbacks))),
        .. Each("moves", Policies, (testbed, policy) => Atomic(testbed, new MoveWorkload(ClientOf(testbed, policy)))),
        .. Each("renames", Policies, (testbed, policy) => Atomic(testbed, new RenameWorkload(ClientOf(testbed, policy)))),
        .. Each("queues", Policies, (testbed, policy) =>
            Workload.Of(new QueueClients(testbed.Redis, PolicyNames.Of(policy), testbed.Any(QueueKind.All)))),
        .. Each("pipelines", [BucketPolicy.Siblings, BucketPolicy.Strong], Pipelines),
        .. Each("expiry", Policies, (testbed, policy) => Workload.Of(new ExpiryClients(testbed.Redis, PolicyNames.Of(policy)))),
        .. Each("eviction", Available, Eviction),
        .. Each("flushes", Policies, (testbed, policy) => Workload.Of(new FlushClients(testbed, policy))),
        new("objects and streams", Objects),
        new("strong keys", StrongKeys),
        new("tables", Tables),
        new("journals", testbed => ApplicationRun.Of(testbed, new JournalWorkload(testbed.World))),
        new(".NET client", testbed => ApplicationRun.Of(testbed, new KeyWorkload(testbed.World))),
        new("typed .NET calls", testbed => ApplicationRun.Of(testbed, new ShopWorkload(testbed.World))),
        new("leases", testbed => ApplicationRun.Of(testbed, new LeaseWorkload(testbed.World))),
        Backup,
    ];

    private static IEnumerable<Feature> Each(
        string name, BucketPolicy[] policies, Func<Testbed, BucketPolicy, Workload> create) =>
        policies.Select(policy => new Feature($"{name}, {PolicyNames.Of(policy)}", testbed => create(testbed, policy)));

    private static BucketClient ClientOf(Testbed testbed, BucketPolicy policy) =>
        new(testbed.Redis, PolicyNames.Of(policy), testbed.Timeline);

    private static Workload Users(Testbed testbed, BucketName bucket)
    {
        var users = new UserWorkload(testbed.World, testbed.Nodes, bucket)
        {
            Faults = testbed.Faults, MaxPause = testbed.Redis.Slowdown * TimeSpan.FromMilliseconds(600),
        };
        return new Workload(() => Task.CompletedTask, users.Run, async () => await users.Check()) { RunAgain = RunHealed };

        async Task RunHealed(Task until)
        {
            await users.Heal();
            await users.Run(until);
        }
    }

    private static Workload Atomic(Testbed testbed, IAtomicWorkload workload)
    {
        return new Workload(workload.Fill, Run, Check) { RunAgain = Run };

        Task Run(Task until) => Task.WhenAll(RunClient(until), RunClient(until));

        async Task RunClient(Task until)
        {
            do
            {
                var connection = await workload.Client.Connect();
                await workload.Step(connection);
                connection.Close();
                await testbed.Redis.Think(800);
            }
            while (!until.IsCompleted);
        }

        async Task<IEnumerable<string>> Check() => await workload.Check(await workload.Client.Connect());
    }

    /// <summary>The checker requires that every increment sees the one before, so the available bucket is not sloppy.</summary>
    private static Workload Pipelines(Testbed testbed, BucketPolicy policy) => policy == BucketPolicy.Strong
        ? Workload.Of(new PipelineClients(testbed.Redis, RedisCluster.Strong))
        : Workload.Of(new PipelineClients(testbed.Redis, "strict"))
            .After(() => testbed.CreateBucket("strict", policy, isSloppy: false));

    private static Workload Eviction(Testbed testbed, BucketPolicy policy) => Workload.Of(
        new CacheClients(testbed.Redis, policy) { MayLackMajority = () => testbed.Mix.HasFallbacks && testbed.IsDisturbed });

    private static Workload Objects(Testbed testbed)
    {
        var clients = new ObjectClients(testbed.World, testbed.Nodes, testbed.Mix.HasFallbacks, hasDeletes: true);
        return new Workload(clients.Fill, clients.Run, async () => await clients.Check())
            .After(() => testbed.CreateBucket(ObjectClients.Bucket.Value, BucketPolicy.Siblings));
    }

    private static Workload StrongKeys(Testbed testbed)
    {
        var clients = new RegisterClients(testbed.World, testbed.Nodes, clients: 4, keys: 3) { KeyPrefix = "register" };
        return new Workload(() => Task.CompletedTask, until => clients.Run(operations: 10, until), Check);

        async Task<IEnumerable<string>> Check()
        {
            await clients.ReadEverything();
            return RegisterChecker.Check(clients.History);
        }
    }

    private static Workload Tables(Testbed testbed)
    {
        var clients = new TableClients(testbed.World, testbed.Nodes) { OtherTables = [BackupRun.Table, ShopWorkload.Table] };
        return new Workload(clients.Fill, clients.Run, clients.Check);
    }
}
