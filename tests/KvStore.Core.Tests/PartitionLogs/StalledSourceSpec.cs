using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>The former leader's promise shows that it is ahead, and it stalls before the new leader's fetch arrives.</summary>
public sealed class StalledSourceSpec
{
    private readonly LogWorld _world = new(seed: 1, options: new LogOptions()) { IsDetectorBlind = true };
    private ulong _calls;

    /// <summary>Without missed batches, only the former leader has applied the slot that the new one lacks.</summary>
    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void A_new_leader_recovers_with_the_third_member(int missedBatches, bool isKnownAsSlow)
    {
        var former = _world.Members[0];
        var successor = _world.Members[1];
        var third = _world.Members[2];
        Add(former);
        _world.Isolate(successor);
        for (var i = 0; i < missedBatches; i++) Add(former);
        _world.Run(0.05);
        _world.Cuts.Clear();
        former.IsSlow = isKnownAsSlow;
        former.MaxDiskDelay = TimeSpan.Zero;
        successor.MaxDiskDelay = TimeSpan.Zero;
        third.MaxDiskDelay = TimeSpan.FromMilliseconds(50);
        _world.Drops = (_, to, message) =>
        {
            if (to == former.Id && message is LogMessage.Fetch) _world.Isolate(former);
            return message is LogMessage.Commit;
        };

        var sentAt = _world.Now;
        Add(successor);
        Assert.InRange((_world.Now - sentAt).TotalSeconds, 0.2, 0.5);
        Assert.Equal(0, former.RelayedCalls);
    }

    private void Add(LogNode node)
    {
        var result = _world.Call(node, new Transfer(2), new CallIdentity(new RequestId(++_calls, 1), Settled: 0));
        Assert.Equal(RequestResult.Done, result?.Status);
        Assert.Equal(2 * (long)_calls, Transfer.ReadReply(Assert.IsType<LogResult>(result)).Number);
    }
}
