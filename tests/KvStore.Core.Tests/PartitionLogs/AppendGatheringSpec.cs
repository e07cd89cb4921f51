using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using static KvStore.Core.Tests.PartitionLogs.ScriptedLog;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Tests leader A, whose last batch had appends of the sources 1 and 2, and is on its way to the indexes.</summary>
public sealed class AppendGatheringSpec
{
    private static readonly BucketKey Slice = Enumerable.Range(0, 256)
        .Select(number => new BucketKey(LogWorld.Bucket.Name, JournalKeys.Slice(number)))
        .First(key => FirstRing.PartitionOf(key) == Partition);

    private readonly ScriptedLog _log = new();
    private readonly List<LogEffect.Deliver> _deliveries;
    private ulong _sequence;

    public AppendGatheringSpec()
    {
        Append(source: 1);
        Append(source: 2);
        var ballot = _log.SentTo<LogMessage.Prepare>(B)[^1].Ballot;
        _log.Receive(B, new LogMessage.Promise(ballot, _log.State.Applied, Ballot.None, Open: null));
        _log.Tick(afterSeconds: 0.003);
        _log.Receive(B, new LogMessage.Accepted(ballot, _log.State.Applied));
        _deliveries = [.. _log.Effects.OfType<LogEffect.Deliver>()];
        Assert.NotEmpty(_deliveries);
        _log.Effects.Clear();
    }

    /// <summary>The number of calls in each batch that has begun since.</summary>
    private List<int> Batches => [.. _log.Effects.OfType<LogEffect.Evaluate>().Select(batch => batch.Evaluation.Results.Count)];

    [Fact]
    public void The_appends_that_arrive_during_a_delivery_share_the_batch_after_it()
    {
        Append(source: 3);
        _log.Tick(afterSeconds: 0.01);
        Append(source: 4);
        Assert.Empty(Batches);

        Deliver();

        Assert.Equal([2], Batches);
    }

    [Fact]
    public void An_append_does_not_wait_for_another_source()
    {
        Deliver();

        Append(source: 1);

        Assert.Equal([1], Batches);
    }

    [Fact]
    public void An_index_that_does_not_reply_delays_appends_for_20_ms()
    {
        Append(source: 3);

        _log.Tick(afterSeconds: 0.02);

        Assert.Equal([1], Batches);
    }

    [Fact]
    public void A_claim_ends_the_wait()
    {
        Append(source: 3);

        Call(source: 4, JournalWrite.Claim(Key.Of("claimed"), new UniqueId(4, 1)));

        Assert.Equal([2], Batches);
    }

    [Fact]
    public void Another_kind_of_call_ends_the_wait()
    {
        Append(source: 3);

        _log.Call(new Transfer(2), new RequestId(4, 1));

        Assert.Equal([2], Batches);
    }

    private void Append(ulong source) => Call(source, WriteOf(source, "first"), WriteOf(source, "second"));

    private JournalWrite WriteOf(ulong source, string actor) =>
        new(Key.Of($"{actor}-{_sequence}"), new UniqueId(source, _sequence + 1), 1, 1, [new JournalEvent(1, [], new byte[1])]);

    private void Call(ulong source, params JournalWrite[] writes) =>
        _log.Call(new AppendEvents(Slice, IndexesAll: true, writes), new RequestId(source, ++_sequence));

    private void Deliver()
    {
        foreach (var sent in _deliveries) _log.Do((log, view) => log.OnDelivered(sent.Delivery, isDone: true, view));
    }
}
