using Akka.Actor;
using Akka.TestKit;
using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Data;
using KvStore.Node.Actors;
using KvStore.Node.Addresses;
using KvStore.Node.Disk;
using KvStore.Node.Settings;
using KvStore.Storage.Scheduling;
using KvStore.Storage.Vfs;

namespace KvStore.Node.Tests.Disk;

/// <summary>Tests the storage actor in isolation, on an engine whose syncs the test controls.</summary>
public sealed class StorageActorSpec : ActorSpec
{
    private static readonly PartitionId Partition = new(3);
    private static readonly Incarnation Tenure = Incarnation.Of(new NodeId(1, 1), 1, 1);

    private readonly ManualScheduler _engine = new();
    private readonly MemoryFileSystem _files = new();
    private readonly NodeDisk _disk;
    private readonly IActorRef _storage;
    private readonly long _generation;

    public StorageActorSpec() : base(TestNodes.ConfigOf("""
        kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
        kv-store.node.shards = 2
        kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
        """))
    {
        _disk = NodeDisk.Get(Sys);
        _disk.Open(
            NodeSettings.Read(Sys.Settings.Config),
            new NodeStartup(NodeId.None) { FileSystem = _files, Scheduler = () => _engine });
        _storage = Sys.ActorOf(StorageActor.Props(_disk), "storage");
        _generation = Settled();
    }

    [Fact]
    public void A_write_is_logged_before_the_sync_and_committed_after_it()
    {
        Commit(TestActor, 1, "fruit", 1);
        Assert.Equal(1, ExpectMsg<StorageProtocol.Logged>().Tag);
        Assert.Null(_disk.Store.Get(KeyOf("fruit")));
        _engine.RunAll();
        Assert.Equal(1, ExpectMsg<StorageProtocol.Committed>().Tag);
        Assert.NotNull(_disk.Store.Get(KeyOf("fruit")));
    }

    [Fact]
    public void While_one_batch_is_synced_the_next_is_logged_and_one_sync_ends_both()
    {
        Commit(TestActor, 1, "apple", 1);
        Assert.Equal(1, ExpectMsg<StorageProtocol.Logged>().Tag);
        Commit(TestActor, 2, "pear", 2);
        Assert.Equal(2, ExpectMsg<StorageProtocol.Logged>().Tag);
        _engine.RunAll();
        Assert.Equal(1, ExpectMsg<StorageProtocol.Committed>().Tag);
        Assert.Equal(2, ExpectMsg<StorageProtocol.Committed>().Tag);
    }

    [Fact]
    public void The_writers_of_a_shard_share_one_reply_for_each_batch()
    {
        IActorRef[] writers = [new ShardWriter(TestActor, "a"), new ShardWriter(TestActor, "b")];
        var tag = 0;
        // Later rounds reuse the ticket lists of earlier ones, while other batches are in flight.
        foreach (var inFlight in (int[])[12, 1, 3])
        {
            var first = tag + 1;
            for (var i = 0; i < inFlight; i++)
            {
                SendTogether(CommitOf(writers[0], ++tag, "apple", 1), CommitOf(writers[1], ++tag, "pear", 2));
                Assert.Equal([tag - 1, tag], ExpectBatch<StorageProtocol.Logged>().Select(logged => (int)logged.Tag));
            }
            _engine.RunAll();
            for (var i = first; i < tag; i += 2)
                Assert.Equal([i, i + 1], ExpectBatch<StorageProtocol.Committed>().Select(committed => (int)committed.Tag));
        }
    }

    [Fact]
    public void A_scan_keeps_its_place_among_the_writes_of_one_message()
    {
        SendTogether(
            CommitOf(TestActor, 1, "apple", 7), new StorageProtocol.Scan(TestActor, WriterId: 1, Tag: -1, Partition, Tenure),
            CommitOf(TestActor, 2, "pear", 9));
        Assert.Equal(1, ExpectMsg<StorageProtocol.Logged>().Tag);
        _engine.RunAll();
        Assert.Equal(7UL, FishForMessage<StorageProtocol.Scanned>(_ => true).Highest);
    }

    [Fact]
    public void A_group_is_acknowledged_as_a_whole_and_omits_the_commits_of_an_earlier_generation()
    {
        var outbox = new StorageOutbox(_storage);
        outbox.Commit(new(TestActor, 1, _generation - 1, Tag: 1), KeyOf("plum"), SetOf(1), []);
        outbox.Commit(new(TestActor, 1, _generation, Tag: 2, WantsLogged: true), KeyOf("apple"), SetOf(2), []);
        outbox.Commit(new(TestActor, 1, _generation, Tag: 3), KeyOf("pear"), SetOf(3), []);
        outbox.Flush();
        ExpectMsg<CommitGroup.AllLogged>();
        _engine.RunAll();
        Assert.Equal([2, 3], ExpectMsg<CommitGroup.AllCommitted>().Members.Select(member => member.Tag));
        Assert.Equal(BytesOf(3), _disk.Store.Get(KeyOf("pear")));
        Assert.Null(_disk.Store.Get(KeyOf("plum")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_pass_costs_one_message_and_no_insertion_and_completes_even_without_its_shard(bool isShardAlive)
    {
        var relay = CreateTestProbe();
        var writer = new HostedAddress(TestActor, Partition);
        var outbox = new StorageOutbox(relay.Ref, _disk);
        for (var i = 0; i < 100; i++)
        {
            outbox.Commit(new(writer, 1, _generation, Tag: i), KeyOf($"a{i}"), SetOf(1), []);
            outbox.Add(new StorageProtocol.Load(TestActor, 1, Partition, NameOf("cold"), KeyOf("cold")));
            outbox.Add(new StorageProtocol.Commit(new(writer, 1, _generation, i), [new(KeyOf($"b{i}"), BytesOf(2))], false));
            outbox.Begin(_generation).Put(KeyOf("abandoned"), BytesOf(3));
        }
        outbox.Flush();
        Assert.All(ReceiveN(100), reply => Assert.IsType<StorageProtocol.Loaded>(reply));
        _storage.Tell(relay.ExpectMsg<CommitGroup>());

        var insert = ExpectMsg<CommitGroup.Insert>();
        if (isShardAlive) Assert.Equal(200, insert.Run());
        _engine.RunAll();
        Assert.Equal(200, ExpectMsg<CommitGroup.AllCommitted>().Members.Length);
        Assert.Equal([BytesOf(1), BytesOf(2), null], _disk.Store.MultiGet([KeyOf("a99"), KeyOf("b99"), KeyOf("abandoned")]));
    }

    [Fact]
    public void A_member_of_a_group_waits_behind_its_own_scan_and_delays_no_other()
    {
        var outbox = new StorageOutbox(_storage);
        var other = CreateTestProbe();
        outbox.Commit(new(TestActor, 1, _generation, Tag: 1), KeyOf("apple"), SetOf(1), []);
        outbox.Add(new StorageProtocol.Scan(TestActor, WriterId: 1, Tag: -1, Partition, Tenure));
        outbox.Commit(new(TestActor, 1, _generation, Tag: 2), KeyOf("pear"), SetOf(9), [new(KeyOf("apple"), Value: null)]);
        outbox.Commit(new(other.Ref, 1, _generation, Tag: 3, WantsLogged: true), KeyOf("plum"), SetOf(3), []);
        outbox.Flush();
        other.ExpectMsg<StorageProtocol.Logged>();
        _engine.RunAll();
        var scanned = FishForMessage<StorageProtocol.Scanned>(_ => true);
        Assert.Equal((2, 3UL), (scanned.Entries.Count, scanned.Highest));
        Until(() =>
        {
            _engine.RunAll();
            return _disk.Store.Get(KeyOf("apple")) is null;
        });
        Assert.Equal(BytesOf(9), _disk.Store.Get(KeyOf("pear")));
    }

    [Fact]
    public void The_bytes_of_a_state_are_read_only_once_it_is_committed()
    {
        Commit(TestActor, 1, "fruit", 1);
        ExpectMsg<StorageProtocol.Logged>();
        Assert.Equal(RecordLookup.Done, _disk.TryReadState(Partition, NameOf("fruit"), false, out var bytes, out _));
        Assert.Null(bytes);
        _engine.RunAll();
        Assert.Equal(RecordLookup.Done, _disk.TryReadState(Partition, NameOf("fruit"), false, out bytes, out _));
        Assert.Equal(BytesOf(1), bytes);
    }

    [Fact]
    public void A_scan_sees_what_its_writer_sent_before_it_and_nothing_sent_after()
    {
        Commit(TestActor, 1, "apple", 7);
        _storage.Tell(new StorageProtocol.Scan(TestActor, WriterId: 1, Tag: -1, Partition, Tenure));
        Commit(TestActor, 2, "pear", 9);
        Assert.Equal(1, ExpectMsg<StorageProtocol.Logged>().Tag);
        _engine.RunAll();
        Assert.Equal(1, ExpectMsg<StorageProtocol.Committed>().Tag);

        var piece = FishForMessage<StorageProtocol.Scanned>(_ => true);
        Assert.Equal((Token.Of(NameOf("apple")).Value, SetOf(7).Hash), Assert.Single(piece.Entries));
        Assert.Equal((true, false, 7UL), (piece.IsLast, piece.HasHoles, piece.Highest));
    }

    [Fact]
    public void A_scan_cancels_the_earlier_ones_of_its_partition_unless_they_recover_a_counter()
    {
        // A top-level actor starts asynchronously, and until then a Resume overtakes the messages that were sent before it.
        var scanner = (IInternalActorRef)ChildActorOf(ScannerActor.Props(_disk).WithDispatcher(CallingThreadDispatcher.Id));
        scanner.Suspend();
        (PartitionId Of, Incarnation? Tenure)[] scans =
            [(Partition, null), (Partition, Tenure), (Partition, null), (new PartitionId(4), null), (Partition, null)];
        foreach (var (tag, scan) in scans.Index())
            scanner.Tell(new ScannerActor.ScanSnapshot(new(TestActor, 1, tag, scan.Of, scan.Tenure), _disk.Store.Snapshot()));
        scanner.Resume();
        Assert.Equal([1, 3, 4], ReceiveN(3).Cast<StorageProtocol.Scanned>().Select(piece => piece.Tag));
    }

    [Fact]
    public void Keys_are_listed_in_their_order_within_the_range_wanted_and_no_more_than_wanted()
    {
        string[] keys = ["a", "ab", "b", "c", "d"];
        foreach (var key in keys) Commit(TestActor, 1, key, 7);
        Until(() =>
        {
            _engine.RunAll();
            return keys.All(key => _disk.Store.Get(KeyOf(key)) is not null);
        });
        Assert.Equal(keys, Listed(null, null, most: 10));
        Assert.Equal(["a", "ab"], Listed(null, null, most: 2));
        Assert.Equal(["b", "c", "d"], Listed("ab", null, most: 10));
        Assert.Equal(["b", "c"], Listed("aba", "c", most: 10));
        Assert.Empty(Listed("d", null, most: 10));
    }

    [Fact]
    public void While_one_writer_waits_for_its_writes_to_settle_another_continues()
    {
        var other = CreateTestProbe();
        Commit(TestActor, 1, "apple", 1);
        _storage.Tell(new StorageProtocol.Settle(TestActor, WriterId: 1));
        Commit(TestActor, 2, "pear", 2);
        ExpectMsg<StorageProtocol.Logged>();
        Commit(other.Ref, 3, "plum", 3);
        Assert.Equal(3, other.ExpectMsg<StorageProtocol.Logged>().Tag);
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        // Run only up to the sync that completes the first write. The engine would sync the next one immediately, possibly before
        // it is reported as logged.
        while (!HasMessages) Assert.True(_engine.RunOne());
        ExpectMsg<StorageProtocol.Committed>();
        ExpectMsg<StorageProtocol.Settled>();
        Assert.Equal(2, ExpectMsg<StorageProtocol.Logged>().Tag);
    }

    [Fact]
    public void A_message_of_an_earlier_generation_changes_nothing()
    {
        Commit(TestActor, 1, "fruit", 1, generation: _generation - 1);
        Assert.Equal(_generation, Settled());
        Assert.Null(_disk.Store.Get(KeyOf("fruit")));
    }

    [Fact]
    public void A_Keep_message_is_written_and_not_answered()
    {
        var last = new PeerStartRecord(3, 5, 7);
        _storage.Tell(
            new StorageProtocol.WriteRecord(new StorageProtocol.DataWrite(DataKeys.PeerStart(new NodeId(1, 2)), last.ToBytes())));
        _storage.Tell(new StorageProtocol.Settle(TestActor, WriterId: 1));
        Until(() =>
        {
            _engine.RunAll();
            return HasMessages;
        });
        ExpectMsg<StorageProtocol.Settled>();
        Assert.Equal([(new NodeId(1, 2), last)], _disk.Data.PeerStarts());
    }

    [Fact]
    public void A_restart_drops_unlogged_writes_settles_logged_ones_and_reports_it()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(StorageProtocol.StorageRestarted));
        Commit(TestActor, 1, "apple", 1);
        ExpectMsg<StorageProtocol.Logged>();
        var good = new StorageProtocol.DataWrite(KeyOf("pear"), BytesOf(2));
        var impossible = new StorageProtocol.DataWrite([], BytesOf(2));
        _storage.Tell(new StorageProtocol.Commit(
            new StorageProtocol.WriteTicket(TestActor, 1, _generation, 2), [good, impossible], Synced: false));
        Until(() =>
        {
            _engine.RunAll();
            return HasMessages;
        });

        Assert.Equal(1, ExpectMsg<StorageProtocol.Committed>().Tag);
        Until(() =>
        {
            _engine.RunAll();
            return HasMessages;
        });
        Assert.NotEqual(_generation, ExpectMsg<StorageProtocol.StorageRestarted>().Generation);
        Assert.NotNull(_disk.Store.Get(KeyOf("apple")));
        Assert.Null(_disk.Store.Get(KeyOf("pear")));
    }

    [Fact]
    public void A_full_disk_holds_writes_back_until_there_is_space()
    {
        _files.CapacityBytes = 0;
        var large = new StorageProtocol.DataWrite(KeyOf("fruit"), new byte[2 << 20]);
        var claim = new StorageProtocol.WriteTicket(TestActor, 1, _generation, 1, WantsLogged: true);
        for (var i = 0; i < 2; i++) _storage.Tell(new StorageProtocol.Commit(claim, [large], Synced: false));
        Until(() => _disk.IsBehind);
        _files.CapacityBytes = long.MaxValue;
        Until(() =>
        {
            _engine.Advance(TimeSpan.FromSeconds(1));
            _engine.RunAll();
            return !_disk.IsBehind;
        });
        // The engine may sync a batch before the actor has replied that it is logged, so Committed can arrive first.
        FishForMessage(message => message is StorageProtocol.Logged);
    }

    [Fact]
    public void A_full_disk_accepts_only_deletes_and_the_commits_that_ask_for_its_reserve()
    {
        _disk.IsFull = true;
        _storage.Tell(CommitOf(tag: 1, "apple", BytesOf(1)));
        Assert.Equal(1, ExpectMsg<StorageProtocol.NoSpace>().Tag);

        _storage.Tell(CommitOf(tag: 2, "pear", BytesOf(2)) with { UsesReserve = true });
        _storage.Tell(CommitOf(tag: 3, "plum", value: null));
        foreach (var tag in new[] { 2, 3 })
        {
            Until(() =>
            {
                _engine.RunAll();
                return HasMessages;
            });
            Assert.Equal(tag, ExpectMsg<StorageProtocol.Committed>().Tag);
        }
        Assert.Null(_disk.Store.Get(KeyOf("apple")));
        Assert.NotNull(_disk.Store.Get(KeyOf("pear")));

        StorageProtocol.Commit CommitOf(long tag, string key, ReadOnlyMemory<byte>? value) => new(
            new StorageProtocol.WriteTicket(TestActor, 1, _generation, tag), [new(KeyOf(key), value)], Synced: false);
    }

    /// <summary>TestKit's own interval is a tenth of the timeout.</summary>
    private void Until(Func<bool> holds) => AwaitCondition(holds, RemainingOrDefault, TimeSpan.FromMilliseconds(10));

    private long Settled()
    {
        _storage.Tell(new StorageProtocol.Settle(TestActor, WriterId: 1));
        return ExpectMsg<StorageProtocol.Settled>().Generation;
    }

    private string[] Listed(string? after, string? through, int most)
    {
        var range = new KeyRange(after is null ? null : NameOf(after), through is null ? null : NameOf(through));
        var wanted = ListingFilter.Of(new ExchangeEffect.ListKeys(0, [0], range, most));
        _storage.Tell(new StorageProtocol.ListStates(TestActor, WriterId: 1, Tag: 9, Partition, wanted));
        return [.. FishForMessage<StorageProtocol.Listed>(_ => true).Entries.Select(entry => entry.Key.Key.ToString())];
    }

    private void Commit(IActorRef writer, long tag, string key, ulong counter, long? generation = null) =>
        _storage.Tell(CommitOf(writer, tag, key, counter, generation));

    private StorageProtocol.Commit CommitOf(IActorRef writer, long tag, string key, ulong counter, long? generation = null)
    {
        var claim = new StorageProtocol.WriteTicket(writer, WriterId: 1, generation ?? _generation, tag, WantsLogged: true);
        return new StorageProtocol.Commit(claim, [new StorageProtocol.DataWrite(KeyOf(key), BytesOf(counter))], Synced: false);
    }

    private void SendTogether(params object[] messages) =>
        _storage.Tell(new MessageBatch([.. messages.Select(message => new Envelope(message, ActorRefs.NoSender))]));

    private IEnumerable<T> ExpectBatch<T>() => ExpectMsg<MessageBatch>().Entries.Select(entry => (T)entry.Message);

    private static BucketKey NameOf(string key) => new(BucketName.Default, Key.Of(key));

    private static byte[] KeyOf(string key) => DataKeys.State(Partition, NameOf(key));

    private static SiblingSet SetOf(ulong counter) =>
        SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(new Dot(Tenure, counter), "v"u8.ToArray()));

    private static byte[] BytesOf(ulong counter)
    {
        var set = SetOf(counter);
        var bytes = new byte[SiblingSetCodec.MaxSize(set)];
        return bytes[..SiblingSetCodec.Write(bytes, set)];
    }

    private sealed class ShardWriter(IActorRef shard, string name) : MinimalActorRef, IBatchedAddress
    {
        public override ActorPath Path { get; } = shard.Path / name;

        public override IActorRefProvider Provider => ((IInternalActorRef)shard).Provider;

        public IActorRef Resolve(ref object message, ref IActorRef? sender) => shard;
    }
}
