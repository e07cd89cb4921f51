using System.Text;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.StrongCalls;
using KvStore.Node.RingOwner;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests;

/// <summary>
/// Tests buckets through all actors of one node: their keys are listed while they exist, and are removed with them.
/// </summary>
public sealed class BucketsSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone))
{
    private static readonly BucketName Lent = BucketName.Create("lent");
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Soon = HangGuard.Timeout;
    private readonly MemoryFileSystem _files = new();
    private KvNode _node = null!;
    private ulong _requests;

    [Fact]
    public async Task A_recreated_bucket_has_no_data_of_the_dropped_one()
    {
        await Start();
        await Change(Create(BucketPolicy.Siblings));
        for (var i = 0; i < 50; i++) Put(Lent, $"k{i}");
        Put(BucketName.Default, "stays");

        await Change(new BucketChange.Drop(Lent));
        await Change(Create(BucketPolicy.Siblings));

        for (var i = 0; i < 50; i++) Assert.True(Get(Lent, $"k{i}").State.IsEmpty);
        Assert.Equal(["stays"], List(BucketName.Default));
        Put(Lent, "k1");
        Assert.Equal(["k1"], List(Lent));
    }

    [Fact]
    public async Task Dropped_data_does_not_come_back_after_a_crash()
    {
        await Start();
        await Change(Create(BucketPolicy.Siblings));
        for (var i = 0; i < 20; i++) Put(Lent, $"k{i}");
        await Change(new BucketChange.Empty(Lent));
        Put(Lent, "new");
        var after = _files.AfterCrash(new CrashPlan(survivingShare: 1, pieceBytes: 512, seed: 1));
        await Sys.Terminate();

        var again = TestNodes.NewSystem("kv", TestNodes.ConfigOf(TestNodes.Alone));
        try
        {
            _node = await Start(again, init: false, after);
            var listed = await _node.Coordinator.Ask<ClientProtocol.KeysListed>(
                new ClientProtocol.ListKeys(
                    Next(), Lent, ScanPosition.Of(_node.Ring.Buckets.Find(Lent)!.TokenOf(Key.Of("new"))), 10, Budget),
                Soon);
            Assert.Equal("new", Assert.Single(listed.Outcome.Keys).Key.ToString());
            var got = await _node.Coordinator.Ask<ClientProtocol.GetDone>(
                new ClientProtocol.Get(Next(), new BucketKey(Lent, Key.Of("k1")), Budget), Soon);
            Assert.True(got.State.IsEmpty);
        }
        finally
        {
            await again.Terminate();
        }
    }

    [Fact]
    public async Task An_emptied_strong_bucket_has_no_keys_and_reuses_no_version()
    {
        await Start();
        await Change(Create(BucketPolicy.Strong));
        for (var i = 0; i < 5; i++) Assert.Equal(1UL, Do(new StrongOperation.Put(Bytes("old")), $"k{i}").Version);
        Assert.Equal(["k0", "k1", "k2", "k3", "k4"], List(Lent));

        await Change(new BucketChange.Empty(Lent));

        Assert.Empty(List(Lent));
        Assert.Equal(0UL, Do(new StrongOperation.Get(), "k1").Version);
        Assert.True(Do(new StrongOperation.Put(Bytes("new")), "k1").Version > 1);
        Assert.Equal(["k1"], List(Lent));
    }

    [Fact]
    public async Task A_listing_shows_what_a_read_would_show()
    {
        await Start();
        for (var i = 0; i < 300; i++) Put(BucketName.Default, $"k{i}");
        for (var i = 0; i < 300; i += 3) Put(BucketName.Default, $"k{i}", delete: true);
        Put(BucketName.Default, "expired", expiresAt: 1);

        var expected = Enumerable.Range(0, 300).Where(i => i % 3 != 0).Select(i => $"k{i}").Order(StringComparer.Ordinal);
        Assert.Equal(expected, List(BucketName.Default));
        Assert.Equal(expected, List(BucketName.Default, max: 1));
    }

    [Fact]
    public async Task A_change_of_a_bucket_by_message_is_answered_with_a_message()
    {
        await Start();
        _node.Coordinator.Tell(new ClientProtocol.ChangeBucket(Next(), new BucketChange.Drop(BucketName.Default)), TestActor);
        var refused = ExpectMsg<ClientProtocol.BucketChanged>(Soon);
        Assert.Equal(
            (ClientProtocol.BucketOutcome.Refused,
                "The default bucket cannot be dropped. Nothing was changed. Delete its keys instead."),
            (refused.Outcome, refused.Text));
        _node.Coordinator.Tell(new ClientProtocol.ChangeBucket(Next(), Create(BucketPolicy.LastWriterWins)), TestActor);
        Assert.Equal(ClientProtocol.BucketOutcome.Done, ExpectMsg<ClientProtocol.BucketChanged>(Soon).Outcome);
        Assert.NotNull(_node.Ring.Buckets.Find(Lent));
    }

    private async Task Start() => _node = await Start(Sys, init: true, _files);

    private static Task<KvNode> Start(ActorSystem system, bool init, IFileSystem files) => TestNodes.Start(system, init, files);

    private async Task Change(BucketChange change)
    {
        var answer = await _node.RingOwner.Ask<RingCommands.Answered>(new RingCommands.ChangeBucket(change), Soon);
        Assert.Equal((RingCommands.Outcome.Done, ""), (answer.Outcome, answer.Message));
    }

    private static BucketChange.Create Create(BucketPolicy policy) =>
        new(Lent, policy, Quorum.OfMajorities(1, sloppy: policy != BucketPolicy.Strong));

    private void Put(BucketName bucket, string key, bool delete = false, long expiresAt = 0)
    {
        ReadOnlyMemory<byte>? value = null;
        if (!delete) value = Bytes("v");
        _node.Coordinator.Tell(
            new ClientProtocol.Put(Next(), new BucketKey(bucket, Key.Of(key)), value, Budget) { ExpiresAt = expiresAt },
            TestActor);
        Assert.Equal(RequestResult.Done, ExpectMsg<ClientProtocol.PutDone>(Soon).Result);
    }

    private ClientProtocol.GetDone Get(BucketName bucket, string key)
    {
        _node.Coordinator.Tell(new ClientProtocol.Get(Next(), new BucketKey(bucket, Key.Of(key)), Budget), TestActor);
        return ExpectMsg<ClientProtocol.GetDone>(Soon);
    }

    private StrongOutcome.Done Do(StrongOperation command, string key)
    {
        _node.Coordinator.Tell(
            new ClientProtocol.StrongKeyRequest(Next(), new BucketKey(Lent, Key.Of(key)), command, Budget), TestActor);
        return Assert.IsType<StrongOutcome.Done>(ExpectMsg<ClientProtocol.StrongKeyDone>(Soon).Outcome);
    }

    /// <summary>Returns all keys of a full scan. Each must appear once.</summary>
    private IEnumerable<string> List(BucketName bucket, int max = 100)
    {
        var found = new List<string>();
        for (ScanPosition? at = ScanPosition.Start; at is { } from;)
        {
            _node.Coordinator.Tell(new ClientProtocol.ListKeys(Next(), bucket, from, max, Budget), TestActor);
            var outcome = ExpectMsg<ClientProtocol.KeysListed>(Soon).Outcome;
            Assert.Equal(GetResult.Done, outcome.Result);
            found.AddRange(outcome.Keys.Select(listed => listed.Key.ToString()));
            at = outcome.Next;
        }
        return found.Order(StringComparer.Ordinal);
    }

    private RequestId Next() => new(1, ++_requests);

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
