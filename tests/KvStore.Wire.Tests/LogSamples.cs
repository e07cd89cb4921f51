using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Rows;
using KvStore.Core.Strong;

namespace KvStore.Wire.Tests;

/// <summary>The <see cref="WireSamples"/> of the partition logs.</summary>
internal static class LogSamples
{
    private static readonly NodeId Node = new(0x1111_2222_3333_4444, 1);
    private static readonly RingEpoch Epoch = new(1, 300);
    private static readonly PartitionId Partition = new(217);
    private static readonly BucketKey Name = new(BucketName.Create("users"), Key.Of("ada"));
    private static readonly Ballot Low = new(Epoch, 4, Node, 9);
    private static readonly Ballot High = new(Epoch, 5, Node, 3);
    private static readonly LogPosition Position = new(41, 7000);
    private static readonly byte[] Data = [1, 2, 3];

    private static readonly LogBatch Batch = LogBatch.Of(
        [RowWrite.Delete(new RowRange([1], [2])), RowWrite.Put([3], Data), RowWrite.Delete([4])],
        new LogAgenda(Epoch, Seal: 77, RingEpoch.First, DueAt: 1_700_000_000_000, VerifyAt: 1_800_000_000_000, HasOutbox: true),
        isVerified: true);

    public static IEnumerable<(string Name, IWireMessage Message)> All =>
    [
        Step("prepare", new LogMessage.Prepare(High)),
        Step("promise", new LogMessage.Promise(High, Position, Low, Batch)),
        Step("promise-none", new LogMessage.Promise(High, Position, Ballot.None, Open: null)),
        Step("accept", new LogMessage.Accept(High, 43, Batch, Low, Position)),
        Step("accepted", new LogMessage.Accepted(High, Position)),
        Step("confirm", new LogMessage.Confirm(High, 6)),
        Step("confirmed", new LogMessage.Confirmed(High, 6)),
        Step("rejected", new LogMessage.Rejected(Low, High)),
        Step("commit", new LogMessage.Commit(43, High)),
        Step("progress", new LogMessage.Progress(Position, IsComplete: true)),
        Step("fetch", new LogMessage.Fetch(Position, CopyFrom: null)),
        Step("fetch-rows", new LogMessage.Fetch(Position, Data)),
        Step("fetched", new LogMessage.Fetched(Position, [Batch, Batch], 44, Page: null)),
        Step("fetched-rows", new LogMessage.Fetched(Position, [], 41, new RowPage([5], [new Row([6], Data)], [7]))),
        Step("fetch-or-image", new LogMessage.Fetch(Position, Data) { AcceptsImage = true }),
        Step("image-offered", new LogMessage.Fetched(Position, [Batch], 42, new RowPage([], [], [7])) { OffersImage = true }),
        Step("retain", new LogMessage.Retain(Position)),
        Step("checksum", new LogMessage.Checksum(43, 0x0102_0304_0506_0708)),
        Step("standing", new LogMessage.Standing(
            Epoch, new LogState(Epoch) { History = new LogHistory(7, new byte[] { 1, 2 }), AbstainsSince = Epoch },
            LogBatch.Of([], default, origin: new LogHistory(7, new byte[] { 1, 2 })), RefutedSlot: 43, WantsReply: true)),
        ("relayed", new LogProtocol.RelayedRequest(
            new ClientProtocol.RunCommand(new RequestId(0xABCDEF, 7), Name, Data, TimeSpan.FromSeconds(4)), FirstVersion: 9)),
        ("inspect-key", new LogProtocol.InspectKey(Epoch, Partition, Name)),
        ("key-inspected", new LogProtocol.KeyInspected(43, true, new StrongCopy(2, ObjectType.Set, 3, 4, 5, Data, 6, 7))),
        ("key-inspected-none", new LogProtocol.KeyInspected(43, false, Copy: null)),
        ("find-oldest-reservation", new LogProtocol.FindOldestReservation(Epoch)),
        ("oldest-reservation", new LogProtocol.OldestReservation(Node, 43)),
        ("find-oldest-reservation-without", new LogProtocol.FindOldestReservation(Epoch) { Absent = [Node] }),
        ("oldest-reservation-in-absence", new LogProtocol.OldestReservation(Node, 43) { Silence = TimeSpan.FromSeconds(1) }),
    ];

    private static (string, IWireMessage) Step(string name, LogMessage message) =>
        ($"log-{name}", new LogProtocol.LogEnvelope(Epoch, Partition, Node, message));
}
