using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Links;
using static KvStore.Wire.BatchProtocol;
using static KvStore.Wire.ReplicaProtocol;

namespace KvStore.Wire.Tests;

/// <summary>The <see cref="WireSamples"/> of requests with entries.</summary>
internal static class EntrySamples
{
    private static readonly NodeId Node = new(0x1111_2222_3333_4444, 1);
    private static readonly RingEpoch Epoch = new(1, 300);
    private static readonly TimeSpan Budget = TimeSpan.FromMilliseconds(4_321);
    private static readonly BucketKey Plain = new(BucketName.Default, Key.Of("k"));
    private static readonly BucketKey User = new(BucketName.Create("users"), Key.Of("ada"));
    private static readonly byte[] Data = [1, 2, 3];
    private static readonly SiblingSet State =
        SiblingSet.Empty.Update(VersionVector.Empty, Sibling.OfValue(new Dot(new Incarnation(Node, 2), 17), Data));

    public static StoreReplica Store => new(Epoch, new PartitionId(5), User, State, null, Budget) { Term = new Term(7, Node) };

    public static IEnumerable<(string Name, IWireMessage Message)> All =>
    [
        ("read-keys", new ReadKeys(Epoch, Budget, [new(new(5), Plain), new(new(217), User), new(new(6), User)])),
        ("read-keys-headers", new ReadKeys(Epoch, Budget, [new(new(5), Plain, AcceptsHeader: true), new(new(6), User)])),
        ("store-keys", new StoreKeys(
        [
            Store, Store with { ReadClocks = [State.Context] }, Store with { Term = new Term(8, Node) },
            Store with { Key = Plain, Term = Term.None, Budget = TimeSpan.Zero },
        ])),
        ("store-keys-overwrite", new StoreKeys([Store with { ReadClocks = [State.Context] }, Store]) ),
        ("entry-replies", new EntryReplies(Node,
        [
            new(0, new ReplicaStored(Node, Durable: false)), new(255, new ReplicaStored(Node, Durable: true)), new(2, null, Data),
            new(3, null) { IsChanging = true }, new(4, new ReplicaRefused(Node, Refusal.StaleEpoch, Epoch)),
        ])),
        ("entry-replies-headers", new EntryReplies(
            Node, [new(0, null, Data) { IsHeader = true }, new(1, null, Data) { IsHeader = true, IsChanging = true }])),
        ("commit-parts", new CommitParts([new(new(5), new(9, 300), ulong.MaxValue), new(new(217), new(9, 301), Stamp: 1)])),
        ("batch-with-entries", new NodeProtocol.Batch(new LinkBatch(
            1, 2, 3, 4, WantsAck: false, TimeSpan.Zero, [LinkItem.Of(LinkItemKind.Answer, 5, TimeSpan.MaxValue, Data, 256)]))),
    ];
}
