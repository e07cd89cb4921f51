using Akka.Actor;
using Akka.Serialization;
using Akka.Util;
using KvStore.Core.Identity;
using KvStore.Core.Paxos;
using KvStore.Core.Placement;
using KvStore.Wire;

namespace KvStore.Node.Membership;

/// <summary>
/// A record in the ring owner's journal. With <c>akka.actor.serialize-messages</c> on, Akka.NET's JSON serializer processes it
/// inside Akka.Persistence's messages, so it provides its serialized bytes as a surrogate.
/// </summary>
internal abstract record RingRecord : ISurrogated
{
    /// <summary>The persistence id of the records.</summary>
    public const string Journal = "ring";

    private RingRecord()
    {
    }

    ISurrogate ISurrogated.ToSurrogate(ActorSystem system)
    {
        var serializer = new RingRecordSerializer((ExtendedActorSystem)system);
        return new Written(serializer.Manifest(this), serializer.ToBinary(this));
    }

    /// <summary>The serialized form of a record.</summary>
    public sealed record Written(string Manifest, byte[] Bytes) : ISurrogate
    {
        public ISurrogated FromSurrogate(ActorSystem system) =>
            (RingRecord)new RingRecordSerializer((ExtendedActorSystem)system).FromBinary(Bytes, Manifest);
    }

    /// <summary>A ring was decided, and this node has learned it; also what a snapshot holds.</summary>
    public sealed record Decided(Ring Ring) : RingRecord;

    /// <summary>This node's earlier votes are lost, so it must never vote again under this id.</summary>
    public sealed record Abstains : RingRecord;

    /// <summary>This node has voted on the ring of an epoch.</summary>
    public sealed record Voted(RingEpoch Slot, AcceptorState<Ring> Vote) : RingRecord;
}

/// <summary>Serializes <see cref="RingRecord"/>. The meaning of a manifest never changes.</summary>
internal sealed class RingRecordSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private const string DecidedManifest = "ring";
    private const string VotedManifest = "vote";
    private const string AbstainsManifest = "abstains";

    public override int Identifier => 4002;

    public override string Manifest(object o) => o switch
    {
        RingRecord.Decided => DecidedManifest,
        RingRecord.Abstains => AbstainsManifest,
        _ => VotedManifest,
    };

    public override byte[] ToBinary(object obj) => obj switch
    {
        RingRecord.Decided decided => WireCodec.EncodeRing(decided.Ring),
        RingRecord.Abstains => [],
        RingRecord.Voted voted => WireCodec.EncodeVote(voted.Slot, voted.Vote),
        _ => throw new ArgumentException($"{obj.GetType()} is not a record of the ring's journal.", nameof(obj)),
    };

    public override object FromBinary(byte[] bytes, string manifest)
    {
        switch (manifest)
        {
            case DecidedManifest:
                return new RingRecord.Decided(WireCodec.DecodeRing(bytes));
            case AbstainsManifest:
                return new RingRecord.Abstains();
            case VotedManifest:
                var (slot, vote) = WireCodec.DecodeVote(bytes);
                return new RingRecord.Voted(slot, vote);
            default:
                throw new ArgumentException(
                    $"'{manifest}' is not a manifest of the ring's journal: a newer release wrote it.", nameof(manifest));
        }
    }
}
