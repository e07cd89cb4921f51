using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;

namespace KvStore.Wire.Tests;

public sealed class ClientProtocolSpec
{
    private static readonly BucketKey Fruit = new(BucketName.Default, Key.Of("fruit"));

    [Fact]
    public void Keys_that_changed_together_travel_together_and_each_once()
    {
        var store = new ReplicaProtocol.StoreReplica(default, default, Fruit, SiblingSet.Empty, null, default);
        var other = Fruit with { Key = Key.Of("nut") };
        Assert.Equal(other, Assert.Single(RoundTrip(store with { Others = [new(other, SiblingSet.Empty)] }).Others).Key);
        Assert.Throws<WireFormatException>(() => RoundTrip(store with { Others = [new(Fruit, SiblingSet.Empty)] }));
    }

    [Fact]
    public void A_delete_stays_a_delete_on_the_wire() =>
        Assert.Null(RoundTrip(new ClientProtocol.Put(new RequestId(1, 2), Fruit, Value: null, TimeSpan.FromSeconds(1))).Value);

    [Fact]
    public void An_empty_value_stays_a_value_on_the_wire() =>
        Assert.Equal(
            0,
            RoundTrip(new ClientProtocol.Put(new RequestId(1, 2), Fruit, Array.Empty<byte>(), TimeSpan.FromSeconds(1)))
                .Value?.Length);

    [Fact]
    public void Command_replies_travel_with_their_change_and_with_a_read_reply()
    {
        CachedReply[] answers = [new(new RequestId(7, 8), new byte[] { 3, 2 }), new(new RequestId(7, 9), default)];
        var stored = RoundTrip(new ReplicaProtocol.StoreReplica(default, default, Fruit, SiblingSet.Empty, null, default)
        {
            Answers = [.. answers],
        });
        Assert.Equal(Structure.Of(answers), Structure.Of(stored.Answers));
        var read = RoundTrip(new ReplicaProtocol.ReplicaRead(new NodeId(1, 1), ReadReply.NotFound) { Answers = [.. answers] });
        Assert.Equal(Structure.Of(answers), Structure.Of(read.Answers));
        var asked = RoundTrip(
            new ReplicaProtocol.ReadReplica(default, default, Fruit, default) { Repeats = [new RequestId(7, 8)] });
        Assert.Equal(new RequestId(7, 8), Assert.Single(asked.Repeats));
    }

    [Fact]
    public void The_id_and_the_dot_of_a_repeated_write_survive_a_round_trip()
    {
        var node = new NodeId(1, 1);
        var id = new RequestId(7, 8);
        var dot = new Dot(Incarnation.Of(node, 1, 1), 9);
        var read = new ReplicaProtocol.ReadReplica(default, default, Fruit, default) { RepeatedWrite = id };
        Assert.Equal(id, RoundTrip(read).RepeatedWrite);
        Assert.Equal(dot, RoundTrip(new ReplicaProtocol.ReplicaRead(node, ReadReply.NotFound) { EarlierDot = dot }).EarlierDot);
        var conflicted = new ReplicaProtocol.ReplicaRead(node, ReadReply.NotFound) { ConflictAge = TimeSpan.Zero };
        Assert.Equal(TimeSpan.Zero, RoundTrip(conflicted).ConflictAge);
    }

    [Fact]
    public void Each_kind_of_refusal_keeps_the_text_that_released_clients_compare()
    {
        Check(BadRequestKind.NoBucket, "There is no bucket 'default'. Nothing was done.", BadRequestCodec.NoBucket(Fruit.Bucket));
        Check(BadRequestKind.Temporary, "TRYAGAIN why", BadRequestCodec.Temporary("why"));
        Check(BadRequestKind.WrongType, "WRONGTYPE why", BadRequestCodec.WrongType("why"));
        Check(BadRequestKind.Denied, "NOPERM why", DenialText.OfRequest("why"));
        Check(BadRequestKind.Denied, "NOAUTH why", DenialText.OfLogin("why"));
        Assert.Equal(BadRequestKind.Invalid, BadRequestCodec.KindOf("There is no bucket 'default'."));

        static void Check(BadRequestKind kind, string released, string text)
        {
            var received = RoundTrip(new ClientProtocol.BadRequest(new RequestId(1, 2), text));
            Assert.Equal((kind, released), (received.Kind, received.Text));
        }
    }

    private static T RoundTrip<T>(T message) where T : IWireMessage =>
        Assert.IsType<T>(WireCodec.Decode(WireCodec.ManifestOf(message), WireCodec.Encode(message)));
}
