using KvStore.Core.Causality;
using KvStore.Core.Hints;
using KvStore.Core.Identity;
using KvStore.Core.Replication;
using KvStore.Parsers;

namespace KvStore.Data.Tests;

/// <summary>
/// Any bytes in a node's engine are decoded as a record or rejected, and use memory in proportion to their size.
/// </summary>
public sealed class GeneratedRecordsSpec
{
    private const int BytesPerByte = 16;

    private static readonly Incarnation Tenure = Incarnation.Of(new NodeId(1, 2), 3, 4);
    private static readonly BucketKey Name = new(BucketName.Create("users"), Key.Of("ada"));

    [Fact]
    public void Any_bytes_are_a_replicas_meta_or_none() => AreRead(
        bytes => ReplicaMetaCodec.TryRead(bytes, out _),
        ReplicaMetaCodec.Write(ReplicaMeta.New),
        ReplicaMetaCodec.Write(ReplicaMeta.New with { Term = new Term(7, new NodeId(5, 6)) }),
        ReplicaMetaCodec.Write(new ReplicaMeta(
            ReplicaRole.Primary, Tenure, 65_536, VersionVector.Of(new Dot(Tenure, 9)), VersionVector.Of(new Dot(Tenure, 12)),
            new RingEpoch(2, 300), IsWhole: true)));

    [Fact]
    public void Any_bytes_are_a_hint_or_none() =>
        AreRead(bytes => HintRecord.TryRead(bytes, out _), new HintRecord(1_700_000_000_000, 1_048_576, Counts: true).ToBytes());

    [Fact]
    public void Any_bytes_are_a_peers_start_or_none() =>
        AreRead(
            bytes => PeerStartRecord.TryRead(bytes, out _),
            new PeerStartRecord(0x0123_4567_89AB_CDEF, 17, 0xFEDC_BA98_7654_3210).ToBytes());

    [Fact]
    public void Any_bytes_are_an_identity_or_none() => AreRead(
        bytes => IdentityRecord.TryRead(bytes, out _),
        new IdentityRecord(new NodeId(1, 2), new ClusterId(3, 4), 0xFEDC_BA98_7654_3210).ToBytes());

    [Fact]
    public void Any_bytes_are_a_key_of_the_engine_or_none() => AreRead(
        bytes => DataKeys.TryReadState(bytes, out _, out _) | DataKeys.TryReadStagingMark(bytes, out _)
            | DataKeys.TryReadHint(bytes, out _) | DataKeys.TryReadPeer(bytes, out _),
        DataKeys.State(new PartitionId(17), Name), DataKeys.StagingMark(new PartitionId(17), Name),
        DataKeys.PeerStart(new NodeId(1, 2)), DataKeys.Hint(new HintId(new NodeId(1, 2), new PartitionId(17), Name)));

    private static void AreRead(Func<byte[], bool> read, params byte[][] valid) => ParserFuzzer.Run(valid, read, BytesPerByte);
}
