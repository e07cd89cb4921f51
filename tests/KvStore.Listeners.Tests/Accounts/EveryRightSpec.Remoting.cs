using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using KvStore.Client;
using KvStore.Core.Accounts;
using KvStore.Core.Announcements;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Decisions;
using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.SortedRows;
using KvStore.Core.Strong;
using KvStore.Core.StrongCalls;
using KvStore.Node;
using KvStore.Node.Accounts;
using KvStore.Node.Clients;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Wire;
using static KvStore.Wire.ClientProtocol;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>The remoting port: every wire message, request on rows, bucket change and text of <c>ClusterClient</c>.</summary>
public sealed partial class EveryRightSpec
{
    [Theory]
    [MemberData(nameof(AccountNames))]
    public async Task Each_wire_request_runs_only_with_its_right_and_a_refused_one_changes_nothing(string account)
    {
        var store = await Remoting.Prepare(Fixture);
        using var connection = await WireConnection.LogIn(Fixture, account);
        var cases = Remoting.Cases().ToLookup(one => one.Need.IsMetBy(account));
        var before = await Remoting.State(Fixture, store);
        foreach (var (request, _) in cases[false])
        {
            var reply = await connection.Ask(request);
            Assert.True(
                reply is BadRequest bad && bad.Text.StartsWith("NOPERM ", StringComparison.Ordinal), $"{request}: {reply}");
        }
        Assert.Equal(before, await Remoting.State(Fixture, store));
        foreach (var (request, _) in cases[true])
        {
            var reply = await connection.Ask(request);
            Assert.True(reply is not (null or BadRequest), $"{request}: {reply}");
            if (request is not GetRing) Assert.Equal(Remoting.IdOf(request), Remoting.IdOf(reply));
        }
    }

    [Fact]
    public void Each_type_of_request_has_a_case_and_each_other_wire_message_is_refused_even_to_an_admin()
    {
        var requests = Remoting.Cases().Select(one => one.Request).ToList();
        var admin = new Login("admin", Rights.All);
        var types = typeof(IWireMessage).Assembly.GetTypes()
            .Where(type => type.IsAssignableTo(typeof(IWireMessage)) && !type.IsInterface).ToHashSet();
        Assert.Equal(types, Remoting.Samples().Select(sample => sample.GetType()).ToHashSet());
        foreach (var sample in Remoting.Samples().Where(sample => !requests.Exists(one => one.GetType() == sample.GetType())))
        {
            var message = sample;
            Assert.True(
                sample is not IClientRequest && ClientRules.Refusal(admin, ref message) is not null, $"{sample} has no case");
        }
        Assert.Equal(
            Remoting.KindsOf<BucketChange>(), requests.OfType<ChangeBucket>().Select(one => one.Change.GetType()).ToHashSet());
        Assert.Equal(
            Remoting.KindsOf<StrongOperation>(),
            requests.OfType<StrongKeyRequest>().Select(one => one.Command.GetType()).ToHashSet());
        Assert.Equal(
            Remoting.KindsOf<RowRequest>(),
            requests.OfType<RunCommand>().Select(one => RowRequest.Decode(one.Invocation)?.GetType()).OfType<Type>()
                .Append(typeof(OutboxDelivery)).ToHashSet());
    }

    [Theory]
    [MemberData(nameof(AccountNames))]
    public async Task A_wire_message_that_is_no_request_has_no_effect(string account)
    {
        var store = await Remoting.Prepare(Fixture);
        var requests = Remoting.Cases().Select(one => one.Request.GetType()).ToHashSet();
        requests.UnionWith([typeof(ClientConnectionProtocol.Ping), typeof(ClientConnectionProtocol.Timed)]);
        using var connection = await WireConnection.LogIn(Fixture, account);
        var before = await Remoting.State(Fixture, store);
        foreach (var sample in Remoting.Samples().Where(sample => !requests.Contains(sample.GetType())))
        {
            var bytes = WireCodec.EncodeNumbered(sample);
            await connection.Send(bytes);
            await connection.Send(WireCodec.EncodeNumbered(new ClientConnectionProtocol.Timed(TimeSpan.FromDays(999), bytes)));
        }
        Assert.IsType<RingReply>(await connection.Ask(new GetRing(RingEpoch.None)));
        Assert.Equal(before, await Remoting.State(Fixture, store));
    }

    [Fact]
    public async Task Each_text_of_a_cluster_client_runs_only_with_its_right()
    {
        var store = await Remoting.Prepare(Fixture);
        await using var program = new TextClient(Fixture);
        foreach (var account in AccountsFixture.Accounts.Keys)
        {
            foreach (var (bucket, key) in Remoting.Targets.Select(target => ($"{target.Bucket}-wire", target.Key)))
            {
                var keys = store.Bucket<string>(bucket);
                await keys.SetAsync(key, "old");
                var mayRead = new Remoting.Need(Role.Read, bucket, key).IsMetBy(account);
                var mayWrite = new Remoting.Need(Role.Write, bucket, key).IsMetBy(account);
                Assert.StartsWith(mayRead ? "old" : "NOPERM ", await Ask("get", key, bucket), StringComparison.Ordinal);
                Assert.StartsWith(mayWrite ? "OK" : "NOPERM ", await Ask("put", key, "new", bucket), StringComparison.Ordinal);
                Assert.Equal(mayWrite ? "new" : "old", await keys.GetAsync(key));
                Assert.StartsWith(mayWrite ? "OK" : "NOPERM ", await Ask("delete", key, bucket), StringComparison.Ordinal);
                Assert.Equal(mayWrite ? null : "old", await keys.GetAsync(key));
            }

            Task<string> Ask(params string[] words) =>
                program.AskWords(["auth", account, AccountsFixture.PasswordOf(account), .. words]);
        }
    }

    private static class Remoting
    {
        public static readonly (string Bucket, string Key)[] Targets = [("own", "own"), ("own", "other"), ("other", "own")];

        private static readonly TimeSpan Budget = TimeSpan.FromSeconds(30);
        private static readonly byte[] Value = [.. "7"u8];
        private static readonly Need NodesOnly = new(Role: null), Admin = new(Role.Admin);
        private static ulong _requests;

        private static RequestId Next => new(Session: 40, Interlocked.Increment(ref _requests));

        public static HashSet<Type> KindsOf<T>() =>
            [.. typeof(T).Assembly.GetTypes().Where(type => type.IsAssignableTo(typeof(T)) && !type.IsAbstract)];

        public static RequestId IdOf(IWireMessage message) => WireCodec.RequestOf(WireCodec.EncodeNumbered(message));

        /// <summary>The golden file has at least one message of each type.</summary>
        public static IEnumerable<IWireMessage> Samples([CallerFilePath] string here = "") =>
            from line in File.ReadLines(Path.GetFullPath(Path.Combine(here, "../../../KvStore.Wire.Tests/Golden/messages.txt")))
            let fields = line.Split(' ')
            select WireCodec.Decode(byte.Parse(fields[0], CultureInfo.InvariantCulture), Convert.FromHexString(fields[2]));

        /// <summary>Creates and fills the buckets of these specs. Returns the node's own client.</summary>
        public static async Task<KvClient> Prepare(AccountsFixture node)
        {
            var store = Kv.Get(node.Node.Disk.ActorSystem).Client;
            foreach (var (bucket, key) in Targets)
            {
                await store.EnsureBucketAsync($"{bucket}-wire");
                await store.EnsureBucketAsync($"{bucket}-rows", BucketPolicy.Strong);
                await store.Bucket<string>($"{bucket}-wire").SetAsync(key, "1");
                await store.Bucket<string>($"{bucket}-rows").SetAsync(key, "1");
            }
            return store;
        }

        public static async Task<List<string>> State(AccountsFixture node, KvClient store)
        {
            List<string> state = [$"{node.Node.Ring.Epoch}"];
            foreach (var (bucket, key) in Targets)
            {
                var rows = await store.Send(new ReadRange(SliceOf(bucket), [], null, Descending: false, 100), default);
                Assert.Equal(WriteStatus.Done, rows.Status);
                state.Add(Convert.ToHexString(rows.Raw.Span));
                state.Add($"{await store.Bucket<string>($"{bucket}-wire").GetAsync(key)}");
                state.Add($"{await store.Bucket<string>($"{bucket}-rows").GetAsync(key)}");
            }
            return state;
        }

        public static IEnumerable<(IWireMessage Request, Need Need)> Cases() =>
        [
            (new GetRing(RingEpoch.None), new Need(Role.Read)),
            .. Targets.SelectMany(target => OnKey(target.Bucket, target.Key)), .. OnRows("own"), .. OnRows("other"),
            .. OnBucket("own"), .. OnBucket("other"), .. OfNodes(),
        ];

        private static BucketKey KeyOf(string bucket, string key) => new(BucketName.Create(bucket), Key.Of(key));

        private static BucketKey SliceOf(string bucket) => KeyOf($"{bucket}-rows", "slice/0");

        private static RunCommand Run(BucketKey key, ReadOnlyMemory<byte> command) => new(Next, key, command, Budget);

        private static RunCommand Command(BucketKey key, string name, params string[] arguments) => Run(
            key, InvocationCodec.Encode(new Invocation(name, [.. arguments.Select(one => Encoding.UTF8.GetBytes(one))])));

        private static IEnumerable<(IWireMessage, Need)> OnKey(string bucket, string name)
        {
            var key = KeyOf($"{bucket}-wire", name);
            var strong = KeyOf($"{bucket}-rows", name);
            var read = new Need(Role.Read, bucket, name);
            var write = new Need(Role.Write, bucket, name);
            var ifAbsent = new StrongOperation.CompareAndSet(new StrongExpectation.IsAbsent(), Value);
            var restored = new RestoreBatch([new RestoredKey(key.Key, [new RestoredValue(Value, 0)], Version: 0)], true);
            var set = InvocationCodec.Encode(Transaction.Of([], [new Invocation("SET", [key.Key.Memory, Value])]));
            byte[] spanning = [InvocationFormat.Spanning, .. set.Span];
            var append = InvocationCodec.Encode(Transaction.Of([], [new Invocation("APPEND", [key.Key.Memory, Value])]));
            byte[] spanningAppend = [InvocationFormat.Spanning, .. append.Span];
            return
            [
                (Run(key with { Key = Key.Of("own") }, spanning), write),
                (Run(key with { Key = Key.Of("own") }, spanningAppend), write), (Command(key, "KV.INCREX", name), write),
                (new Get(Next, key, Budget), read), (new Put(Next, key, Value, Budget), write),
                (new Put(Next, key, Value: null, Budget), write), (Command(key, "GET", name), read),
                (Command(key, "INCR", name), write), (Command(key, "INCR", "own"), write),
                (Run(key, RestoreCodec.Encode(restored)), Admin),
                (new AnnouncementProtocol.Watch(Next, Next, 0, Interest.In(key), Ends: false), read),
                (new StrongKeyRequest(Next, strong, new StrongOperation.Get(), Budget), read),
                (new StrongKeyRequest(Next, strong, new StrongOperation.Put(Value), Budget), write),
                (new StrongKeyRequest(Next, strong, new StrongOperation.Delete(), Budget), write),
                (new StrongKeyRequest(Next, strong, ifAbsent, Budget), write),
            ];
        }

        private static IEnumerable<(IWireMessage, Need)> OnRows(string bucket)
        {
            var slice = SliceOf(bucket);
            var id = Key.Of("own");
            var all = new SnapshotCriteria(0, 9, 0, 9);
            SortedRequest[] reads =
            [
                new GetRows(slice, [Value]), new ReadRange(slice, [], null, Descending: false, 1),
                new AwaitOutbox(slice, JournalKeys.AllEvents), new FindSnapshot(slice, id, all),
            ];
            SortedRequest[] writes =
            [
                new AppendEvents(slice, IndexesAll: false, [new JournalWrite(id, new UniqueId(1, 1), 1, 1, [])]),
                new DeleteEvents(slice, IndexesAll: false, id, To: 1), new RemoveSnapshots(slice, id, all),
                new PutSnapshotPart(slice, id, new SnapshotHeader(1, 1, new UniqueId(1, Next.Sequence), Parts: 1), 0, Value),
                new ImportEvents(slice, RunNumber: 0, []), new ImportEntries(slice, []),
            ];
            return
            [
                .. reads.Select(rows => ((IWireMessage)Run(slice, rows.Encode()), new Need(Role.Read, bucket, Need.AllKeys))),
                .. writes.Select(rows => ((IWireMessage)Run(slice, rows.Encode()), new Need(Role.Write, bucket, Need.AllKeys))),
            ];
        }

        private static IEnumerable<(IWireMessage, Need)> OnBucket(string bucket)
        {
            var name = BucketName.Create($"{bucket}-wire");
            var fresh = BucketName.Create("own-new");
            var one = Quorum.Create(1, 1, 1);
            return
            [
                (new ListKeys(Next, name, default, Max: 10, Budget), new Need(Role.Read, bucket)),
                (new ListKeys(Next, name, default, Max: 10, Budget) { Stored = new(After: default) },
                    new Need(Role.Read, bucket, Need.AllKeys)),
                (new AnnouncementProtocol.Watch(Next, Next, 0, Interest.InPrefix(name, default), Ends: false),
                    new Need(Role.Read, bucket)),
                (new ChangeBucket(Next, new BucketChange.Empty(name)), new Need(Role.Write, bucket, Need.AllKeys)),
                (new ChangeBucket(Next, new BucketChange.Create(fresh, BucketPolicy.Siblings, one)), Admin),
                (new ChangeBucket(Next, new BucketChange.Alter(fresh, one, TimeSpan.FromDays(1))), Admin),
                (new ChangeBucket(Next, new BucketChange.Empty(fresh) { Placement = KeyPlacement.Key }), Admin),
                (new ChangeBucket(Next, new BucketChange.Drop(fresh)), Admin),
            ];
        }

        private static IEnumerable<(IWireMessage, Need)> OfNodes()
        {
            var key = KeyOf("own-wire", "own");
            var strong = KeyOf("own-rows", "own");
            var epoch = new RingEpoch(1, 1);
            IWireMessage[] requests =
            [
                new Put(Next, key, Value, Budget) { ForwardedAtEpoch = epoch },
                Command(key, "INCR", "own") with { ForwardedAtEpoch = epoch },
                new StrongKeyRequest(Next, strong, new StrongOperation.Delete(), Budget) { ForwardedAtEpoch = epoch },
                Run(SliceOf("own"), new WriteRows(SliceOf("own"), [], [new SortedRow(Value, Value)]).Encode()),
                Run(strong, new ListStrongKeys(strong.Bucket, default, Max: 10, Only: null).Encode()),
                Run(strong, new CountStrongKeys(strong.Bucket).Encode()),
                Run(strong, new CountJournal(strong.Bucket).Encode()),
                Run(SliceOf("own"), new PurgeEntity(SliceOf("own"), IndexesAll: false, key.Key, Follows: 0).Encode()),
                Run(strong, new ListTags(strong.Bucket, default, Limit: 1).Encode()), Run(strong, new TrimLog(1).Encode()),
                Run(strong, new Decide([]).Encode()), Run(strong, new ForgetDecisions(Before: 1).Encode()),
                // The beginning of an outbox's delivery.
                Run(strong, new byte[] { 0x54, 1 }),
            ];
            return requests.Select(request => (request, NodesOnly));
        }

        /// <param name="Role">The lowest role; null if no account may send the request.</param>
        /// <param name="Bucket">The bucket, if any.</param>
        /// <param name="Key">The key, <see cref="AllKeys"/>, or null if the reply is filtered.</param>
        public sealed record Need(Role? Role, string? Bucket = null, string? Key = null)
        {
            public const string AllKeys = "*";

            public bool IsMetBy(string account) => Role is { } role && (account, role) switch
            {
                ("admin", _) => true,
                (_, Core.Accounts.Role.Admin) or ("reader" or "key-reader", Core.Accounts.Role.Write) => false,
                ("bucket-writer", _) => Bucket?.StartsWith("own", StringComparison.Ordinal) != false,
                ("key-writer" or "key-reader", _) => Key is null or "own",
                _ => true,
            };
        }
    }
}
