using KvStore.Core.AntiEntropy;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using static KvStore.Wire.BatchProtocol;
using static KvStore.Wire.ReplicaProtocol;

namespace KvStore.Wire.Tests;

public sealed class EntryFormatsSpec
{
    private static readonly NodeId Node = new(1, 1);
    private static readonly StoreReplica Store = EntrySamples.Store;
    private static readonly KeyState Other = new(Store.Key with { Key = Key.Of("other") }, SiblingSet.Empty);

    [Fact]
    public void An_entry_keeps_every_field_of_its_store()
    {
        StoreReplica[] stores =
        [
            Store with { Answers = [new(new RequestId(1, 2), new byte[3])] }, Store with { Others = [Other] },
            Store with { OnlyRemoves = true }, Store with { Term = Term.None, ReadClocks = [VersionVector.Empty] }, Store,
            Store with { Epoch = RingEpoch.First }, Store with { ReadClocks = [Store.Set.Context], LacksValue = true },
        ];
        var decoded = Assert.IsType<StoreKeys>(RoundTrip(new StoreKeys(stores)));
        Assert.Equal(stores.Select(WireCodec.EncodeNumbered), decoded.Entries.Select(WireCodec.EncodeNumbered));
        Assert.True(typeof(StoreReplica).GetProperties().Length == 12, "Add the new field here and to EntryFormats.WriteStores.");
    }

    [Fact]
    public void The_condition_of_an_overwrite_takes_no_space()
    {
        StoreReplica[] stores =
            [Store with { ReadClocks = [Store.Set.Context] }, Store with { ReadClocks = [VersionVector.Empty] }];
        var flagged = new StoreKeys(stores);

        var decoded = Assert.IsType<StoreKeys>(RoundTrip(flagged));

        Assert.Equal(stores.Select(WireCodec.EncodeNumbered), decoded.Entries.Select(WireCodec.EncodeNumbered));
        var unconditional = new StoreKeys([Store, stores[1]]);
        Assert.Equal(WireCodec.EncodeNumbered(unconditional).Length, WireCodec.EncodeNumbered(flagged).Length);
    }

    [Fact]
    public void A_read_without_values_only_appends_to_a_read_that_earlier_releases_know()
    {
        var read = new ReadReplica(Store.Epoch, Store.Partition, Store.Key, Store.Budget) { Term = Store.Term, MaxBytes = 9 };
        var withoutValues = read with { OmitsValues = true };

        Assert.Equal(WireCodec.Encode(read), WireCodec.Encode(withoutValues)[..^1]);
        Assert.True(Assert.IsType<ReadReplica>(RoundTrip(withoutValues with { MaxBytes = 0 })).OmitsValues);
    }

    [Fact]
    public void A_message_outside_the_rules_of_a_batch_is_refused()
    {
        var stored = new ReplicaStored(Node, Durable: true);
        IWireMessage[] invalid =
        [
            new StoreKeys([]), new StoreKeys([.. Enumerable.Repeat(Store, MaxEntries + 1)]),
            new StoreKeys([Store with { FallbackFor = Node }]), new EntryReplies(Node, [new(MaxEntries, stored)]),
            new EntryReplies(Node, [new(0, new EntryReplies(Node, [new(0, stored)]))]),
            Store with { Others = [Other], ReadClocks = [VersionVector.Empty] },
            Store with { ReadClocks = [VersionVector.Empty, VersionVector.Empty] },
            Store with { Others = [Other], ReadClocks = [VersionVector.Empty, VersionVector.Empty], LacksValue = true },
        ];
        Assert.All(invalid, message => Assert.Throws<WireFormatException>(() => RoundTrip(message)));
    }

    [Fact]
    public void No_message_depends_on_a_frame_that_is_reused() => Assert.All(WireSamples.All, sample =>
    {
        var frame = WireCodec.EncodeNumbered(sample.Message);
        var decoded = WireCodec.DecodeTransient(frame);
        Array.Clear(frame);
        Assert.Equal(WireCodec.EncodeNumbered(sample.Message), WireCodec.EncodeNumbered(decoded));
    });

    [Fact]
    public void An_enclosed_value_of_any_size_gets_the_shortest_length()
    {
        foreach (var size in new[] { 0, 127, 128, 2_046, 16_382, 16_383, 16_384, 32_766, 1 << 21 })
        {
            var enclosed = new WireWriter();
            var plain = new WireWriter();
            var value = new byte[size];
            new Random(size).NextBytes(value);
            enclosed.Enclosed(value, static (writer, bytes) => Array.ForEach(bytes, writer.Byte));
            plain.Bytes(value);
            Assert.True(plain.Written.SequenceEqual(enclosed.Written), $"{size} bytes");
        }
    }

    private static IWireMessage RoundTrip(IWireMessage message) => WireCodec.DecodeNumbered(WireCodec.EncodeNumbered(message));
}
