using KvStore.Core.AntiEntropy;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Changes;
using KvStore.Core.Clocks;
using KvStore.Core.Coordination;
using KvStore.Core.Counting;
using KvStore.Core.Elections;
using KvStore.Core.Gossip;
using KvStore.Core.Health;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using KvStore.Core.Membership;
using KvStore.Core.Objects;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Core.Replication;
using KvStore.Core.Routing;
using KvStore.Core.StrongCalls;

namespace KvStore.Wire.Tests;

/// <summary>At least one message of each type and of each kind within a type, with a distinct value in every field.</summary>
internal static class WireSamples
{
    private static readonly NodeId A = new(0x1111_2222_3333_4444, 1);
    private static readonly NodeId B = new(0x5555_6666_7777_8888, 2);
    private static readonly ClusterId Cluster = new(0xC1, 0xC2);
    private static readonly RingEpoch Epoch = new(1, 300);
    private static readonly PartitionId Partition = new(217);
    private static readonly RequestId Request = new(0xABCDEF, 7);
    private static readonly BucketKey Key = new(BucketName.Create("users"), Core.Identity.Key.Of("ada"));
    private static readonly BucketKey Later = new(BucketName.Create("users"), Core.Identity.Key.Of("alan"));
    private static readonly TimeSpan Budget = TimeSpan.FromMilliseconds(4_321);
    private static readonly Ballot Low = new(Epoch, 4, A, 9);
    private static readonly Ballot High = new(Epoch, 5, B, 3);
    private static readonly byte[] Data = [1, 2, 3];
    private static readonly Dot Dot = new(Incarnation.Of(A, 2, 1), 17);
    private static readonly SiblingSet State = SiblingSet.Empty
        .Update(VersionVector.Empty, Sibling.OfValue(Dot, Data).With(Request, new HybridTimestamp(99), 1_700_000_000_000))
        .Update(VersionVector.Empty, Sibling.Tombstone(new Dot(Incarnation.Of(B, 1, 1), 5)));
    private static readonly Cell Field = new(Data, Data, new CellWrite(Dot, new HybridTimestamp(99)));
    private static readonly VersionedData Value = new(Data, 12);

    private static readonly Ring Settled = RingPlanner.Create(
        Cluster, [new RingMember(A, "a:4053", "r1", 100, RingMemberStatus.Valid), RingMember.Of(B, "b:4053", "r2")], 64, 2)
        .AtVersion6();

    public static IEnumerable<(string Name, IWireMessage Message)> All =>
    [
        .. Replica(), .. Client(), .. StrongKeys(), .. Exchanges(), .. Nodes(), .. RingLogs(), .. Transfers(), .. Leaders(),
        .. LogSamples.All, .. Formations(),
        .. PubSubSamples.All, .. AnnouncementSamples.All, .. EntrySamples.All, .. ImageSamples.All,
    ];

    /// <summary>A ring with a change in progress and a removed node.</summary>
    public static Ring Changing()
    {
        var joiningNode = new RingMember(new NodeId(9, 9), "c:4053", "r3", 100, RingMemberStatus.Valid);
        RingPlanner.Plan(Settled, [new RingChange.Replace(A, joiningNode)], null, out var plan);
        var next = plan!.Next;
        return new Ring(
            next.Cluster, next.Epoch, 2, next.Members, next.Owners, next.NextOwners, next.Phases, [new NodeId(7, 7)],
            Buckets(next.Epoch))
        {
            Level = next.Level,
        };
    }

    /// <summary>A ring of a later release.</summary>
    public static Ring Raised()
    {
        var create = new BucketChange.Create(BucketName.Create("tagged"), BucketPolicy.Siblings, Quorum.OfMajorities(1));
        RingSteps.ChangeBucket(RingSteps.Raise(Settled, _ => 300)!, create, out var ring);
        return ring!;
    }

    /// <summary>The bytes of the samples must not change with the highest version.</summary>
    private static Ring AtVersion6(this Ring ring) =>
        new(ring.Cluster, ring.Epoch, ring.Replicas, ring.Members, ring.Owners) { Level = ClusterVersion.V6 };

    /// <summary>Buckets of each kind, and one that was dropped.</summary>
    private static BucketCatalogue Buckets(RingEpoch at) => new(
        [
            BucketDefinition.Default(2),
            new BucketDefinition(
                BucketName.Create("sessions"), RingEpoch.First, BucketPolicy.LastWriterWins,
                Quorum.Create(2, 1, 2, pr: 1, pw: 2, dw: 1, sloppy: false), TimeSpan.FromMinutes(30)),
            new BucketDefinition(
                BucketName.Create("users"), at, BucketPolicy.Strong, Quorum.OfMajorities(2, sloppy: false), null),
        ],
        [new DroppedBucket(BucketName.Create("users"), RingEpoch.First, at)]);

    /// <summary>A put of one kilobyte, the typical client request.</summary>
    public static ClientProtocol.Put Kilobyte() =>
        new(Request, new BucketKey(BucketName.Default, Core.Identity.Key.Of("user:1234567890")), new byte[1024], Budget);

    private static IEnumerable<(string Name, IWireMessage Message)> Replica() =>
    [
        ("store", new ReplicaProtocol.StoreReplica(Epoch, Partition, Key, State, B, Budget)),
        ("store-owner", new ReplicaProtocol.StoreReplica(Epoch, Partition, Key, SiblingSet.Empty, null, TimeSpan.Zero)),
        ("read", new ReplicaProtocol.ReadReplica(Epoch, Partition, Key, Budget)),
        ("stored", new ReplicaProtocol.ReplicaStored(A, true)),
        ("answer", new ReplicaProtocol.ReplicaRead(A, ReadReply.Found(State, provisional: true))),
        ("refused", new ReplicaProtocol.ReplicaRefused(A, Refusal.StaleEpoch, Epoch)),
        ("fence", new ReplicaProtocol.FenceReplica(Epoch, Partition)),
        ("fenced", new ReplicaProtocol.ReplicaFenced(A, Partition, Epoch)),
        ("prepare-image", new ReplicaProtocol.PrepareImage(Epoch, Partition, [A, B])),
        ("image-prepared", new ReplicaProtocol.ImagePrepared(A, Partition, Epoch)),
        ("fill", new ReplicaProtocol.FillReplica(Epoch, Partition, [A, B])),
        ("filled", new ReplicaProtocol.ReplicaFilled(A, Partition, Epoch)),
        ("reaffirm", new ReplicaProtocol.MoveStrongData(Epoch, Partition)),
        ("reaffirmed", new ReplicaProtocol.StrongDataMoved(A, Partition, Epoch)),
        ("ask-reap", new ReplicaProtocol.AskReap(Epoch, Partition, [new KeyHash(Key, 0x0102030405060708)])),
        ("reap-agreed", new ReplicaProtocol.ReapAgreed(A, Partition, [Key])),
        ("list", new ReplicaProtocol.ListReplica(Epoch, Partition, Key.Bucket, new ScanPosition(1UL << 51), 500, Budget)),
        ("list-sets", new ReplicaProtocol.ListReplica(Epoch, Partition, Key.Bucket, ScanPosition.Start, 500, Budget)
        {
            Only = ObjectType.Set,
        }),
        ("counted-vacant", new ReplicaProtocol.ReplicaCounted(A, default) { Vacant = DatabaseSet.All }),
        ("listed", new ReplicaProtocol.ReplicaListed(A, new KeyPage([Key.Key, Core.Identity.Key.Of("b")], new ScanPosition(77)))),
        ("listed-last", new ReplicaProtocol.ReplicaListed(A, new KeyPage([], null))),
        ("count", new ReplicaProtocol.CountReplica(Epoch, Partition, Key.Bucket, IsEstimate: true)),
        ("counted", new ReplicaProtocol.ReplicaCounted(A, new KeyTotals(300, 1L << 33, 7, ulong.MaxValue - 1))),
        ("keys-used", new BatchProtocol.KeysUsed(Key.Bucket, [7, 300])),
        ("limit-crossed", new BatchProtocol.LimitCrossed(Key.Bucket)),
        ("ask-cells",
            new ReplicaProtocol.AskCells(
                Partition, Key, 77, [new CellRangeQuery(new CellRange(ObjectType.Set, Data.AsMemory(0, 1), Data), 9)])),
        ("cells", new ReplicaProtocol.CellsReply(
            State.With(CellMap.None.Set(ObjectType.Hash, Data, Field)),
            [new CellRangeContent(new CellRange(ObjectType.Hash, To: Data), 5, null),
                new CellRangeContent(new CellRange(ObjectType.Hash, Data), Field.Hash, [Field])])),
        ("ask-report", new ReportProtocol.AskReport(A)),
        ("reported-nothing", new ReportProtocol.Reported(null)),
        ("reported",
            new ReportProtocol.Reported(new(
                3, 60_000, Epoch, 1, new(2, [0, 300, 4]), new(5, 6, 1L << 33, 1L << 34, true, 7, 8), new([new(B, 9)], 10, 11, 12),
                [B], [new(B, 13, 850)]))),
        ("reported-images",
            new ReportProtocol.Reported(new(3, 60, Epoch, 0, new(0, []), new(5, 6, 7, 8, false, 0, 0), new([], 0, 0, 0), [], [])
            {
                Received = new(1L << 33, 50_000_000),
            })),
        ("ask-report-history", new ReportProtocol.AskReport(A) { HistoryAfter = 1_700_000_000_000, SlowCommands = 128 }),
        ("reported-activity",
            new ReportProtocol.Reported(new(3, 60, Epoch, 0, new(0, []), new(5, 6, 7, 8, false, 0, 0), new([], 0, 0, 0), [], [])
            {
                Process = new(9000, 4, 1L << 28),
            })
            {
                History = [new(1_700_000_010_000, 10_002, new(1, [0, 300]), new(250, 4, 1L << 27))],
                SlowLog = new(10_000, [new(1_700_000_003_000, 12_345, ["GET"u8.ToArray(), "k"u8.ToArray()], "host:1", "shop")]),
            }),
        ("commit-reap", new ReplicaProtocol.CommitReap(Epoch, Partition, [new KeyHash(Key, 1)])),
        ("ask-seen", new ReplicaProtocol.AskSeen(Epoch, Partition)),
        ("seen-is",
            new ReplicaProtocol.SeenReply(
                A, Partition, Incarnation.Of(A, 3, 4), VersionVector.Of(new Dot(Incarnation.Of(B, 1, 2), 300)))),
        ("adopt-origins", new ReplicaProtocol.AdoptOrigins(
            Epoch, Partition, Incarnation.Of(A, 3, 4), VersionVector.Of(new Dot(Incarnation.Of(B, 1, 2), 300)))),
        ("origins-adopted", new ReplicaProtocol.OriginsAdopted(A, Partition)),
        ("ask-close", new ReplicaProtocol.AskClose(Epoch, Partition, [Incarnation.Of(A, 3, 4)])),
        ("close-confirmed", new ReplicaProtocol.CloseConfirmed(A, Incarnation.Of(A, 3, 4))),
    ];

    private static IEnumerable<(string Name, IWireMessage Message)> Client() =>
    [
        ("client-ping", new ClientConnectionProtocol.Ping(TimeSpan.FromSeconds(1))),
        ("client-pong", new ClientConnectionProtocol.Pong(
            TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2), new(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(4), true))),
        ("client-timed", new ClientConnectionProtocol.Timed(TimeSpan.FromSeconds(2), Data)),
        ("client-expired", new ClientConnectionProtocol.Expired(Request, TimeSpan.FromSeconds(2))),
        ("client-login", new ClientConnectionProtocol.Login(Request, "app", "pw")),
        ("client-logged-in", new ClientConnectionProtocol.LoggedIn("app")),
        ("client-login-refused", new ClientConnectionProtocol.LoginRefused(IsTemporary: true, "no")),
        ("client-served-by", new ClientConnectionProtocol.ServedBy(A)),
        ("get", new ClientProtocol.Get(Request, Key, Budget)),
        ("get-options", new ClientProtocol.Get(Request, Key, Budget)
        {
            Quorum = Quorum.Create(3, 2, 2, 1),
            Monotonic = true,
            WantsContext = true,
        }),
        ("put", new ClientProtocol.Put(Request, Key, Data, Budget)),
        ("put-options", new ClientProtocol.Put(Request, Key, Data, Budget)
        {
            Quorum = Quorum.Create(5, 3, 3, 1, 2, 3, sloppy: false),
            Mode = WriteMode.WithContext,
            Context = Data,
            ExpiresAt = 1_700_000_000_000,
            ForwardedAtEpoch = Epoch,
        }),
        ("delete", new ClientProtocol.Put(Request, Key, null, Budget)),
        ("delete-any-type", new ClientProtocol.Put(Request, Key, null, Budget) { ReplacesObjects = true }),
        ("get-done",
            new ClientProtocol.GetDone(Request, (GetResult)0, State, new OperationTally(2, 1, 0, 0, 0)) { Context = Data }),
        ("put-done",
            new ClientProtocol.PutDone(Request, 0, 0, Refusal.None, new OperationTally(2, 1, 2, 1, 0), Dot) { Context = Data }),
        ("put-not-done", new ClientProtocol.PutDone(
            Request, (RequestResult)1, PutReason.Refused, Refusal.TooLarge, new OperationTally(0, 0, 0, 0, 1), null)),
        ("addressed", new ClientProtocol.Addressed(Cluster, Data)),
        ("other-cluster", new ClientProtocol.OtherCluster(Request, Cluster)),
        ("met-object", new ClientProtocol.BadRequest(Request, "The key holds a set.")
        {
            Mismatch = new TypeMismatch(ObjectType.Set, 12, 5000),
        }),
        ("bad-request", new ClientProtocol.BadRequest(Request, "The causal context is damaged.")),
        ("busy", new ClientProtocol.Busy(Request)),
        ("list-keys", new ClientProtocol.ListKeys(Request, Key.Bucket, new ScanPosition(5), 500, Budget)),
        ("list-keys-by-pattern",
            new ClientProtocol.ListKeys(Request, Key.Bucket, new ScanPosition(5), 500, Budget)
            {
                Pattern = Core.Identity.Key.Of("{a}*"),
            }),
        ("keys-listed",
            new ClientProtocol.KeysListed(Request,
                new ListOutcome(
                    (GetResult)0, [new ListedKey(Key.Key, true), new ListedKey(Core.Identity.Key.Of("b"), false)],
                    new ScanPosition(77)))),
        ("create-bucket", new ClientProtocol.ChangeBucket(Request, new BucketChange.Create(
            Key.Bucket, BucketPolicy.LastWriterWins, Quorum.Create(3, 1, 2, sloppy: false), TimeSpan.FromMinutes(30)))),
        ("alter-bucket",
            new ClientProtocol.ChangeBucket(Request, new BucketChange.Alter(Key.Bucket, Quorum.Create(3, 2, 3, pw: 1), null))),
        ("drop-bucket", new ClientProtocol.ChangeBucket(Request, new BucketChange.Drop(Key.Bucket))),
        ("empty-bucket", new ClientProtocol.ChangeBucket(Request, new BucketChange.Empty(Key.Bucket))),
        ("create-placed-bucket", new ClientProtocol.ChangeBucket(
            Request,
            new BucketChange.Create(Key.Bucket, BucketPolicy.Siblings, Quorum.Default) { Placement = KeyPlacement.Together })),
        ("empty-and-place-bucket",
            new ClientProtocol.ChangeBucket(Request, new BucketChange.Empty(Key.Bucket) { Placement = KeyPlacement.Tag })),
        ("bucket-changed", new ClientProtocol.BucketChanged(
            Request, ClientProtocol.BucketOutcome.Refused, "There is a bucket 'users' already.", Epoch)),
        ("get-ring", new ClientProtocol.GetRing(Epoch)),
        ("ring", new ClientProtocol.RingReply(Changing())),
    ];

    private static IEnumerable<(string Name, IWireMessage Message)> StrongKeys() =>
    [
        ("do-put-expiring", new ClientProtocol.StrongKeyRequest(
            Request, Key, new StrongOperation.Put(Data) { ExpiresAt = 1_700_000_000_000 }, Budget)),
        ("do-get", new ClientProtocol.StrongKeyRequest(Request, Key, new StrongOperation.Get(), Budget)),
        ("do-put",
            new ClientProtocol.StrongKeyRequest(
                Request, Key, new StrongOperation.Put(Data), Budget) { ForwardedAtEpoch = Epoch }),
        ("do-put-again", new ClientProtocol.StrongKeyRequest(
            Request, Key, new StrongOperation.Put(Data), Budget) { IsRepeat = true }),
        ("do-delete", new ClientProtocol.StrongKeyRequest(Request, Key, new StrongOperation.Delete(), Budget)),
        ("do-create", new ClientProtocol.StrongKeyRequest(
            Request, Key, new StrongOperation.CompareAndSet(new StrongExpectation.IsAbsent(), Data), Budget)),
        ("do-swap", new ClientProtocol.StrongKeyRequest(
            Request, Key, new StrongOperation.CompareAndSet(new StrongExpectation.HasData(Data), Data), Budget)),
        ("do-remove", new ClientProtocol.StrongKeyRequest(
            Request, Key, new StrongOperation.CompareAndSet(new StrongExpectation.HasVersion(12), null), Budget)),
        ("ask-home", new ReplicaProtocol.LeadershipRequest(Epoch, Partition, A, B, 300, [B, A])),
        ("home-yielded", new ReplicaProtocol.LeadershipYielded(B, Partition, A, 300)),
        ("run-command", new ClientProtocol.RunCommand(Request, Key, Data, Budget)),
        ("run-command-again",
            new ClientProtocol.RunCommand(Request, Key, Data, Budget) { IsRepeat = true, Settled = 6, ForwardedAtEpoch = Epoch }),
        ("command-done", new ClientProtocol.CommandDone(Request, RequestResult.Done, CommandFailure.None, Data)),
        ("command-forgotten", new ClientProtocol.CommandDone(Request, RequestResult.Unknown, CommandFailure.Forgotten, default)),
        ("done", new ClientProtocol.StrongKeyDone(Request, new StrongOutcome.Done(Value, 12))),
        ("mismatch", new ClientProtocol.StrongKeyDone(Request, new StrongOutcome.Mismatch(Value))),
        ("not-done", new ClientProtocol.StrongKeyDone(Request, new StrongOutcome.NotDone(StrongFailure.NoMajority))),
        ("unknown", new ClientProtocol.StrongKeyDone(Request, new StrongOutcome.Unknown(StrongFailure.Contention))),
    ];

    private static IEnumerable<(string Name, IWireMessage Message)> Exchanges()
    {
        ExchangeMessage[] steps =
        [
            new ExchangeMessage.Open(Epoch, 3, 0xAA, new SeenClaim(State.Context, VersionVector.Of(Dot))),
            new ExchangeMessage.Opened(3, 0xBB, new SeenClaim(VersionVector.Empty, State.Context)),
            new ExchangeMessage.Declined(ExchangeEnd.Busy, Epoch),
            new ExchangeMessage.GetSums(1, [0, 3]),
            new ExchangeMessage.Sums(1, [0], [5, 6, 7]),
            new ExchangeMessage.GetKeys(2, [17], new KeyRange(Key, Later), 300, [0xAB, 0xCD]),
            new ExchangeMessage.Listed([new KeyHash(Key, 8)], [1], Key),
            new ExchangeMessage.Push([new KeyState(Key, State)]),
            new ExchangeMessage.Pushed([new KeyState(Key, SiblingSet.Empty)], [Later]),
            new ExchangeMessage.Pull([Key]),
            new ExchangeMessage.Pulled([new KeyState(Key, State)], [Later]),
            new ExchangeMessage.Failed(),
            new ExchangeMessage.Complete(),
        ];
        return
        [
            .. steps.Select(step => ("exchange-" + step.GetType().Name, StepOf(step))),
            ("exchange-open-fill", StepOf((ExchangeMessage.Open)steps[0] with { IsFill = true })),
            ("exchange-get-all", StepOf(new ExchangeMessage.GetKeys(2, [17], KeyRange.All, 300, []))),
            ("exchange-listed-all", StepOf(new ExchangeMessage.Listed([], [], null))),
        ];

        static IWireMessage StepOf(ExchangeMessage step) =>
            new ReplicaProtocol.ExchangeStep(A, Partition, 77, step with { Step = 9 });
    }

    private static IEnumerable<(string Name, IWireMessage Message)> Nodes()
    {
        var beat = new Heartbeat(A, 3, 1_000, "a:4053", Epoch, 128, [B])
        {
            Description = new NodeDescription
            {
                Level = 3,
                Redis = "a.example:6380",
                Http = "a.example:8080",
                RedisCluster = "a.example:5380",
            },
        };
        var report = beat with
        {
            Description = beat.Description with
            {
                Level = 5,
                Copies = new CopyReport(Keys: 0x101, Logs: 0x80, CopyFaults.Incomplete | CopyFaults.Abstaining),
                IsUnready = true,
                Disk = new DiskUse(DataBytes: 1_000_000, FreeBytes: 5_000_000_000),
                DataSet = 0xDA7A,
            },
        };
        return
        [
            ("hello", new NodeProtocol.Hello(Cluster, A, 0xDA7A, 3, 0xFEED, 1, 5, "Akka 1.5.67")),
            ("welcome", new NodeProtocol.Welcome(Cluster, B, 0xDA7B, 4, 0xBEEF, 1, 1)),
            ("not-understood", new NodeProtocol.NotUnderstood(A, 200)),
            ("unwelcome", new NodeProtocol.HelloRejected(Cluster, B, 0xFEED, true, "This node is of another cluster.")),
            ("join", new NodeProtocol.StageChange(Cluster, new RingChange.Join(RingMember.Of(A, "a:1", "r")) { Level = 2 })),
            ("leave", new NodeProtocol.StageChange(default, new RingChange.Leave(A))),
            ("remove", new NodeProtocol.StageChange(default, new RingChange.Remove(A))),
            ("replace", new NodeProtocol.StageChange(default, new RingChange.Replace(A, RingMember.Of(B, "b:1")) { Level = 3 })),
            ("staged", new NodeProtocol.ChangeAnswered(A, null)),
            ("not-staged", new NodeProtocol.ChangeAnswered(A, RingRefusal.Overlapping)),
            ("apply", new NodeProtocol.Apply(Cluster, new(RingMember.Of(A, "a:1", "r")) { Level = 5 }, "b:1", true)),
            ("ask-epoch", new NodeProtocol.AskEpoch(A, Epoch)),
            ("epoch-reached", new NodeProtocol.EpochReached(B, Epoch)),
            ("offer", new GossipProtocol.Gossip(A, new GossipMessage.Offer(Cluster, [beat.Digest]))),
            ("exchange", new GossipProtocol.Gossip(A, new GossipMessage.Exchange(Cluster, [beat], [B]))),
            ("rest", new GossipProtocol.Gossip(A, new GossipMessage.Rest(Cluster, [beat]))),
            ("rest-with-health", new GossipProtocol.Gossip(A, new GossipMessage.Rest(Cluster, [report]))),
            ("offer-with-clock", new GossipProtocol.Gossip(A, new GossipMessage.Offer(Cluster, []))
            {
                Clock = new ClockStamp(1_900_000_000_000, 70, null),
            }),
            ("rest-with-clock", new GossipProtocol.Gossip(A, new GossipMessage.Rest(Cluster, []))
            {
                Clock = new ClockStamp(1_900_000_000_000, 70, 0),
            }),
        ];
    }

    private static IEnumerable<(string Name, IWireMessage Message)> RingLogs()
    {
        RingLogMessage[] messages =
        [
            new RingLogMessage.Prepare(Cluster, Epoch, Low),
            new RingLogMessage.Accept(Cluster, Low, Settled),
            new RingLogMessage.Answer(Cluster, Epoch, new AcceptorReply<Ring>.Promised(High, Low, Changing())),
            new RingLogMessage.Learned(Raised()),
            new RingLogMessage.Behind(Cluster, Epoch),
            new RingLogMessage.OtherCluster(Cluster),
        ];
        return messages.Select(
            message => ("ring-" + message.GetType().Name, (IWireMessage)new NodeProtocol.RingLogEnvelope(B, message)));
    }

    private static IEnumerable<(string Name, IWireMessage Message)> Transfers() =>
    [
        ("ask-room", new NodeProtocol.HintQuotaRequest(A, 40, 1 << 20, 300)),
        ("room", new NodeProtocol.HintQuota(B, 10, 1 << 16)),
        ("range-dirty", new NodeProtocol.RangeDirty(A, B, Partition)),
        ("range-marked", new NodeProtocol.RangeMarked(A)),
        ("find-hints", new NodeProtocol.FindHints([BucketName.Create("db3")])),
        ("hints-found", new NodeProtocol.HintsFound(A, [BucketName.Create("db3")])),
        ("ask-founding", new NodeProtocol.BootstrapRequest(A, 7)),
        ("founding-answered", new NodeProtocol.BootstrapResponse(B, 7, BootstrapReply.IsMember)),
        ("drain", new NodeProtocol.Drain(IsReply: true)),
        ("who-are-you", new NodeProtocol.IdentityRequest(Cluster, B)),
        ("batch", new NodeProtocol.Batch(new LinkBatch(0xFEED, 0xBEEF, 12, 9, WantsAck: true, TimeSpan.FromSeconds(77),
        [
            LinkItem.Of(LinkItemKind.Ask, 4, TimeSpan.FromSeconds(78), Data),
            LinkItem.Of(LinkItemKind.Answer, 5, TimeSpan.MaxValue, Data),
            new LinkItem(LinkItemKind.Part, 6, TimeSpan.FromSeconds(79), 0, 0, Data),
            new LinkItem(LinkItemKind.Tell, 0, TimeSpan.FromSeconds(79), 6, 3, Data),
        ]))),
        ("acknowledgement", new NodeProtocol.Batch(new LinkBatch(0xFEED, 0xBEEF, 0, 9, WantsAck: false, TimeSpan.Zero, []))),
    ];

    private static IEnumerable<(string Name, IWireMessage Message)> Leaders()
    {
        var term = new Term(130, B);
        var timeout = TimeSpan.FromSeconds(5);
        return
        [
            ("probe", new HealthProtocol.Probe(A, timeout)),
            ("lag-report", new HealthProtocol.LagReport(B)),
            ("probe-reply", new HealthProtocol.ProbeReply(
                B, timeout, new StorageHealth(Budget, TimeSpan.FromTicks(7), true) { RecentWrite = TimeSpan.FromTicks(9) })),
            ("routed-put",
                new LeaderProtocol.RoutedRequest(term, [], timeout, Budget, new ClientProtocol.Put(Request, Key, Data, timeout))),
            ("routed-command", new LeaderProtocol.RoutedRequest(
                term, [A, B], timeout, Budget, new ClientProtocol.RunCommand(Request, Key, Data, timeout) { Settled = 6 })),
            ("routed-strong", new LeaderProtocol.RoutedRequest(
                term, [A], timeout, Budget,
                new ClientProtocol.StrongKeyRequest(Request, Key, new StrongOperation.Get(), timeout))),
            ("not-routed", new LeaderProtocol.NotRouted(AttemptFailure.Interrupted)),
            ("find-leader", new LeaderProtocol.FindLeader(Epoch, Partition, A, B, term.Above())),
            ("leader-found", new LeaderProtocol.LeaderFound(Partition, A, B, new ElectionResult(Candidacy.Outvoted, term, A))),
            ("leader-declined", new LeaderProtocol.LeaderFound(Partition, A, A, new ElectionResult(Candidacy.Declined))),
            ("pause-writes", new PauseProtocol.PauseWrites(Request, PauseProtocol.Step.Extend, Key.Bucket, [A, B], Data)),
            ("pause-checked", new PauseProtocol.PauseChecked(IsIntact: true)),
            ("list-changes", new ChangeListProtocol.ListChanges(Key.Bucket, Epoch, new RecordNumber(2, 300), Through: null)),
            ("changes-listed", new ChangeListProtocol.ChangesListed(
                new ListPage(
                    new ChangeEntry(Key.Key, 7, [Data]).Encode(), new RecordNumber(2, 301), HasGap: true, IsAtEnd: false))),
            ("changes-not-listed", new ChangeListProtocol.ChangesListed(Page: null)),
            ("latch-update",
                new LatchProtocol.LatchUpdate(A, [7], [300], [new(301, [new(4), new(uint.MaxValue)])], NeedsReply: true)),
            ("request-pre-vote", new LeaderProtocol.RequestPreVote(Partition, 300)),
            ("pre-vote-cast",
                new LeaderProtocol.PreVoteCast(A, Partition, 300, new PreVote(term, [B], [A, B]) { IsDiskStalled = true })),
            ("promise-term", new LeaderProtocol.PromiseTerm(Partition, term)),
            ("term-promised", new LeaderProtocol.TermPromised(A, Partition, term)),
            ("term-promised-with-timestamp", new LeaderProtocol.TermPromised(A, Partition, term) { Latest = new(1UL << 56) }),
            ("store-in-term", new ReplicaProtocol.StoreReplica(Epoch, Partition, Key, State, null, Budget) { Term = term }),
            ("read-in-term", new ReplicaProtocol.ReadReplica(Epoch, Partition, Key, Budget) { Term = term }),
            ("answer-of-witness", new ReplicaProtocol.ReplicaRead(A, ReadReply.NotFound) { IntactFor = timeout }),
            ("answer-reserved", new ReplicaProtocol.ReplicaRead(A, ReadReply.NotFound with { ReservedBy = [Key] })),
            ("refused-stale-term", new ReplicaProtocol.ReplicaRefused(A, Refusal.StaleTerm, Epoch)),
        ];
    }

    private static IEnumerable<(string Name, IWireMessage Message)> Formations() =>
    [
        ("formation-query", new FormationProtocol.Query("a:4053", Claims: true)),
        ("formation-granted", new FormationProtocol.Answer(Settled.Members[0], FormationState.Granted, First: null)),
        ("formation-member", new FormationProtocol.Answer(Settled.Members[1], FormationState.Member, Settled)),
        ("formation-admit", new FormationProtocol.Admit(A, "b:4053")),
        ("formation-seed", new FormationProtocol.SeedAnswer(new(Settled.Members[0], FormationState.Granted, null), ["b:4053"])),
        ("formation-seed-query", new FormationProtocol.SeedQuery(new("a:4053", Claims: false), "c1", IsToSeed: true)),
    ];
}
