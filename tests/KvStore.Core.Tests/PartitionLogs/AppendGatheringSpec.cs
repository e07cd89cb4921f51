using KvStore.Core.Identity;
using KvStore.Core.Journals;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Tests a leader whose last batch had appends of the busy sources 1 and 2, and a single write of source 3.</summary>
public sealed class AppendGatheringSpec
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(3);

    private readonly AppendGathering _gathering = new();

    public AppendGatheringSpec()
    {
        _gathering.OnBegun([Append(1), Append(2), Append(3, writes: 1)], TimeSpan.Zero);
        _gathering.OnChosen(Round);
    }

    [Fact]
    public void An_append_waits_only_for_the_other_busy_sources()
    {
        Assert.Equal(3 * Round, _gathering.DelayOf([Append(1)], Round));
        Assert.Null(_gathering.DelayOf([Append(1), Append(2)], Round));
    }

    [Fact]
    public void A_source_that_has_stopped_delays_one_batch()
    {
        var until = _gathering.DelayOf([Append(1)], Round)!.Value;
        Assert.Null(_gathering.DelayOf([Append(1)], until));
        _gathering.OnBegun([Append(1)], until);
        Assert.Null(_gathering.DelayOf([Append(1)], until + Round));
    }

    [Fact]
    public void Claims_and_other_calls_do_not_wait()
    {
        Assert.Null(_gathering.DelayOf([Append(1, first: 0)], Round));
        Assert.Null(_gathering.DelayOf([Append(1), new LogCall(NoChange.Instance, TimeSpan.MaxValue)], Round));
    }

    private static LogCall Append(ulong source, int writes = 2, long first = 1)
    {
        var write = new JournalWrite(Key.Of("id"), default, first, first, []);
        var append = new AppendEvents(LogWorld.KeyOf("s"), IndexesAll: true, [.. Enumerable.Repeat(write, writes)]);
        return new LogCall(append, TimeSpan.MaxValue) { Identity = new CallIdentity(new RequestId(source, 1)) };
    }
}
