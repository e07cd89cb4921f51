using System.Text;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Node.Settings;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Node.Tests;

/// <summary>Strong keys on one node: the actors from the coordinator to the log, over a real engine.</summary>
public sealed class StrongKeysSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone))
{
    private static readonly BucketKey Lock = new(BucketName.Create("locks"), Key.Of("door"));
    private static readonly TimeSpan Budget = TimeSpan.FromSeconds(30);
    private readonly MemoryFileSystem _files = new();
    private KvNode _node = null!;
    private ulong _requests;

    [Fact]
    public async Task A_strong_key_counts_its_changes_and_compares_before_it_is_set()
    {
        await Start();
        Assert.Equal(("(absent)", 0UL), Done(new StrongOperation.Get()));
        Assert.Equal(("anna", 1UL), Done(new StrongOperation.Put(Bytes("anna"))));

        var mismatch = Assert.IsType<StrongOutcome.Mismatch>(Do(Swap(0, "bert")));
        Assert.Equal(1UL, mismatch.Value.Version);
        Assert.Equal(("bert", 2UL), Done(Swap(1, "bert")));
        Assert.Equal(("(absent)", 3UL), Done(new StrongOperation.Delete()));
        Assert.Equal(("(absent)", 3UL), Done(new StrongOperation.Get()));
    }

    [Fact]
    public async Task The_same_request_twice_changes_a_strong_key_once()
    {
        await Start();
        var request = new RequestId(7, 1);
        Assert.Equal(("anna", 1UL), Shown(Do(new StrongOperation.Put(Bytes("anna")), request)));
        Assert.Equal(("bert", 2UL), Done(new StrongOperation.Put(Bytes("bert"))));
        Do(new StrongOperation.Put(Bytes("anna")), request);
        Assert.Equal(("bert", 2UL), Done(new StrongOperation.Get()));
    }

    [Fact]
    public async Task Many_changes_of_one_key_at_once_all_take_effect_one_after_the_other()
    {
        await Start();
        var timeout = HangGuard.Timeout;
        for (var i = 0; i < 20; i++)
            _node.Coordinator.Tell(
                new ClientProtocol.StrongKeyRequest(Next(), Lock, new StrongOperation.Put(Bytes($"{i}")), timeout), TestActor);
        var versions = Enumerable.Range(0, 20)
            .Select(_ => ExpectMsg<ClientProtocol.StrongKeyDone>(timeout).Outcome)
            .Select(outcome => Assert.IsType<StrongOutcome.Done>(outcome).Version);
        Assert.Equal(Enumerable.Range(1, 20).Select(i => (ulong)i), versions.Order());
    }

    [Fact]
    public async Task A_request_of_the_other_kind_is_refused_and_nothing_is_done()
    {
        await Start();
        _node.Coordinator.Tell(new ClientProtocol.Get(Next(), Lock, Budget), TestActor);
        Assert.Equal("Bucket 'locks' is strong: its keys have versions, not siblings and contexts. Nothing was done.",
            ExpectMsg<ClientProtocol.BadRequest>().Text);
        var plain = new BucketKey(BucketName.Default, Key.Of("door"));
        _node.Coordinator.Tell(new ClientProtocol.StrongKeyRequest(Next(), plain, new StrongOperation.Get(), Budget), TestActor);
        Assert.Equal(
            "Bucket 'default' is not strong: its keys have siblings and contexts, not versions. Nothing was done.",
            ExpectMsg<ClientProtocol.BadRequest>().Text);
        var nowhere = new BucketKey(BucketName.Create("nowhere"), Key.Of("door"));
        _node.Coordinator.Tell(new ClientProtocol.Get(Next(), nowhere, Budget), TestActor);
        Assert.Equal("There is no bucket 'nowhere'. Nothing was done.", ExpectMsg<ClientProtocol.BadRequest>().Text);
    }

    [Fact]
    public async Task A_plain_write_of_too_large_a_value_is_refused_in_either_kind_of_bucket()
    {
        await Start();
        var value = new byte[LimitSettings.LargestString + 1];
        _node.Coordinator.Tell(
            new ClientProtocol.StrongKeyRequest(Next(), Lock, new StrongOperation.Put(value), Budget), TestActor);
        _node.Coordinator.Tell(
            new ClientProtocol.Put(Next(), Lock with { Bucket = BucketName.Default }, value, Budget), TestActor);
        Assert.All(ReceiveN(2), answer => Assert.StartsWith(
            "The value has 8388609 bytes, and this node's limit is", Assert.IsType<ClientProtocol.BadRequest>(answer).Text,
            StringComparison.Ordinal));
        Assert.Equal(("(absent)", 0UL), Done(new StrongOperation.Get()));
    }

    [Fact]
    public async Task An_acceptor_answers_only_what_is_on_its_disk()
    {
        await Start();
        Done(new StrongOperation.Put(Bytes("anna")));
        var after = _files.AfterCrash(new CrashPlan(survivingShare: 0, pieceBytes: 512, seed: 1));
        await Sys.Terminate();

        var again = TestNodes.NewSystem("kv", TestNodes.ConfigOf(TestNodes.Alone));
        try
        {
            var node = await TestNodes.Start(again, init: false, after, Buckets());
            var answer = await node.Coordinator.Ask<ClientProtocol.StrongKeyDone>(
                new ClientProtocol.StrongKeyRequest(new RequestId(9, 1), Lock, new StrongOperation.Get(), Budget),
                HangGuard.Timeout);
            Assert.Equal(("anna", 1UL), Shown(answer.Outcome));
        }
        finally
        {
            await again.Terminate();
        }
    }

    [Fact]
    public async Task While_the_disk_is_behind_a_strong_write_is_reported_as_not_done()
    {
        await Start();
        // The storage actor clears the flag if it was just submitting a batch. It starts no other while the flag is set.
        while (!_node.Disk.IsBehind)
        {
            _node.Disk.IsBehind = true;
            await Sys.ActorSelection("/user/kv/storage").ResolveOne(HangGuard.Timeout);
        }
        _node.Coordinator.Tell(
            new ClientProtocol.StrongKeyRequest(Next(), Lock, new StrongOperation.Put(Bytes("anna")), TimeSpan.FromSeconds(1)),
            TestActor);
        var outcome = ExpectMsg<ClientProtocol.StrongKeyDone>().Outcome;
        Assert.Equal(new StrongOutcome.NotDone(StrongFailure.NoMajority), outcome);
        _node.Disk.IsBehind = false;
        Assert.Equal(("(absent)", 0UL), Done(new StrongOperation.Get()));
    }

    private static BucketCatalogue Buckets()
    {
        var one = Quorum.Create(1, 1, 1);
        var create = new BucketChange.Create(Lock.Bucket, BucketPolicy.Strong, Quorum.OfMajorities(1, sloppy: false));
        Assert.Null(BucketCatalogue.New(one).Apply(create, RingEpoch.First, replicas: 1, out var buckets));
        return buckets!;
    }

    private async Task Start() => _node = await TestNodes.Start(Sys, files: _files, buckets: Buckets());

    private RequestId Next() => new(1, ++_requests);

    private StrongOutcome Do(StrongOperation command, RequestId? request = null)
    {
        _node.Coordinator.Tell(new ClientProtocol.StrongKeyRequest(request ?? Next(), Lock, command, Budget), TestActor);
        return ExpectMsg<ClientProtocol.StrongKeyDone>().Outcome;
    }

    private (string Value, ulong Version) Done(StrongOperation command) => Shown(Do(command));

    private static (string Value, ulong Version) Shown(StrongOutcome outcome)
    {
        var done = Assert.IsType<StrongOutcome.Done>(outcome);
        return (done.Value.Data is { } data ? Encoding.UTF8.GetString(data.Span) : "(absent)", done.Version);
    }

    private static StrongOperation.CompareAndSet Swap(ulong version, string value) =>
        new StrongOperation.CompareAndSet(new StrongExpectation.HasVersion(version), Bytes(value));

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
