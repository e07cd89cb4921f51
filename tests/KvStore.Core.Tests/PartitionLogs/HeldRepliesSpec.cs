using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Core.Tests.PartitionLogs;

public sealed class HeldRepliesSpec
{
    private static readonly BucketKey Table = LogWorld.KeyOf("t");
    private static readonly ReadRange Watch = new(Table, [5], [6], Descending: false, Limit: 9) { Counter = [1], Waits = true };

    private readonly LogWorld _world = new(seed: 1, options: new LogOptions { MaxWatchers = 2 });
    private readonly List<LogResult> _replies = [];
    private ulong _sequence;

    public HeldRepliesSpec() => Write([9]);

    private LogNode Leader => _world.Members[0];

    [Fact]
    public void A_waiting_read_runs_again_as_soon_as_its_counter_changes()
    {
        Start(Watch);
        Write([2]);
        _world.Run(0.2);
        Assert.Empty(_replies);
        Write([1], [5]);
        _world.Run(0.05);
        Assert.Single(ReadRange.ReadReply(Assert.Single(_replies).EncodedReply()).Rows);
    }

    [Fact]
    public void Reads_beyond_the_limit_do_not_wait_and_the_others_end_before_their_deadline()
    {
        for (var i = 0; i < 3; i++) Start(Watch);
        _world.Run(0.1);
        Assert.Single(_replies);
        _world.Run(1);
        Assert.Equal(3, _replies.Count(reply => reply.Status == RequestResult.Done));
    }

    [Fact]
    public void A_write_is_confirmed_only_after_its_delivery_which_needs_no_round_of_its_own()
    {
        _world.Run(2);
        var sent = _world.Sent;
        var number = -1L;
        Leader.Call(new Deferring(), default, _ => number = _world.Destination.Number);
        _world.Run(0.1);
        Assert.Equal((7, 2 * 2), (number, _world.Sent - sent));
        _world.Run(3);
        Assert.All(_world.Members, member => Assert.False(member.Disk.State!.Agenda.HasOutbox));
    }

    [Fact]
    public void While_the_destination_is_down_writes_are_confirmed_and_a_wait_for_the_outbox_fails()
    {
        var wait = new AwaitOutbox(Table, OutboxDestination.PartitionKey.Key);
        _world.Destination.IsDown = true;
        Assert.Equal(RequestResult.Done, _world.Call(Leader, new Deferring())!.Value.Status);
        Assert.Equal(RequestResult.NotDone, _world.Call(Leader, wait)!.Value.Status);
        _world.Destination.IsDown = false;
        Assert.Equal(RequestResult.Done, _world.Call(Leader, wait)!.Value.Status);
        Assert.Equal(7, _world.Destination.Number);
    }

    private void Start(IRowFunction read) => Leader.Call(read, default, _replies.Add);

    private void Write(params byte[][] keys) => _world.Call(
        Leader, new WriteRows(Table, [], [.. keys.Select(key => new SortedRow(key, [1]))]),
        new CallIdentity(new RequestId(1, ++_sequence), _sequence - 1));

    private sealed class Deferring : IRowFunction
    {
        public bool IsRead => false;

        public LogResult Run(BatchContext batch, in CallIdentity call)
        {
            var row = new BucketRows(LogWorld.Bucket).Sorted(OutboxDestination.PartitionKey.Key, OutboxDestination.SortKey);
            var mark = batch.Outbox.Add(
                batch.Ring.PartitionOf(OutboxDestination.PartitionKey), new DeferredRows([RowWrite.Put(row, "7"u8.ToArray())]));
            return LogResult.Done() with { Version = 1, Hold = new ReplyHold.UntilDelivered([mark], IsRequired: false) };
        }
    }
}
