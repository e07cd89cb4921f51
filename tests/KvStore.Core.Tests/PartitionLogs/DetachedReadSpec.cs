using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Rows;
using KvStore.Core.SortedRows;

namespace KvStore.Core.Tests.PartitionLogs;

public sealed class DetachedReadSpec
{
    private static readonly BucketKey Table = LogWorld.KeyOf("t");

    private readonly LogWorld _world = new(seed: 1, options: new LogOptions());
    private ulong _sequence;

    public DetachedReadSpec() => Write(Leader, 1);

    private LogNode Leader => _world.Members[0];

    [Fact]
    public void A_slow_read_delays_no_write_and_does_not_see_it()
    {
        LogResult? read = null;
        Leader.DetachedReadTime = TimeSpan.FromSeconds(1);
        Leader.Call(new ReadRow(Evaluation.AfterBatch), default, result => read = result);
        _world.Run(0.05);
        Write(Leader, 2);
        Assert.Null(read);
        _world.Run(1);
        Assert.Equal(new Found(1), read?.Answer);
    }

    [Fact]
    public void An_unconfirmed_read_at_the_leader_sends_nothing_and_sees_the_last_write()
    {
        var sent = _world.Sent;
        Assert.Equal(new Found(1), Read(Leader, Evaluation.Unconfirmed).Answer);
        Assert.Equal(sent, _world.Sent);
        Write(Leader, 2);
        Assert.Equal(new Found(2), Read(_world.Members[1], Evaluation.Unconfirmed).Answer);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_confirmation_asks_one_other_member_and_the_third_if_that_one_is_silent(int silent)
    {
        _world.Run(2);
        var sent = _world.Sent;
        Assert.Equal(new Found(1), Read(Leader, Evaluation.AfterBatch).Answer);
        _world.Run(0.1);
        Assert.Equal(2, _world.Sent - sent);

        _world.IsDetectorBlind = true;
        _world.Isolate(_world.Members[silent]);
        LogAnswer? answer = null;
        Leader.Call(new ReadRow(Evaluation.AfterBatch), default, result => answer = result.Answer);
        _world.Run(0.1);
        Assert.Equal(new Found(1), answer);
    }

    [Fact]
    public void A_deposed_leader_serves_only_unconfirmed_reads()
    {
        _world.IsDetectorBlind = true;
        _world.Isolate(Leader);
        Write(_world.Members[1], 2);
        Assert.Equal(new Found(1), Read(Leader, Evaluation.Unconfirmed).Answer);
        Assert.Equal(RequestResult.NotDone, Read(Leader, Evaluation.AfterBatch).Status);
        _world.Heal();
        Assert.Equal(new Found(2), Read(Leader, Evaluation.AfterBatch).Answer);
    }

    private LogResult Read(LogNode node, Evaluation evaluation) => _world.Call(node, new ReadRow(evaluation))!.Value;

    private void Write(LogNode node, byte value) => Assert.Equal(
        RequestResult.Done,
        _world.Call(
            node, new WriteRows(Table, [], [new SortedRow([1], [value])]),
            new CallIdentity(new RequestId(1, ++_sequence), _sequence - 1))?.Status);

    private sealed record Found(int Value) : LogAnswer;

    private sealed class ReadRow(Evaluation evaluation) : IRowFunction
    {
        public bool IsRead => true;

        public Evaluation Evaluation => evaluation;

        public LogResult Run(BatchContext batch, in CallIdentity call) => LogResult.Done(new Found(
            batch.Rows.TryGet(new BucketRows(LogWorld.Bucket).Sorted(Table.Key, [1]), out var value) ? value.Span[0] : 0));
    }
}
