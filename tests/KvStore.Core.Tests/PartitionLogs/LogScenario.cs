using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>The base of scripted tests on a log of cluster version 5, whose members keep few batches.</summary>
public abstract class LogScenario
{
    private ulong _sequence;

    private protected LogWorld World { get; set; } = WorldOf(primaries: 3);

    private protected LogNode A => World.Members[0];

    private protected LogNode B => World.Members[1];

    private protected LogNode C => World.Members[2];

    private protected static LogWorld WorldOf(int primaries, int seed = 1) =>
        new(seed, primaries, new LogOptions { MaxRetainedBytes = 8000, PageBytes = 200 });

    private protected LogResult? TryAdd(LogNode node, long amount) =>
        World.Call(node, new Transfer(amount), new CallIdentity(new RequestId(1, ++_sequence), Settled: _sequence - 1));

    /// <summary>Returns the new total. An amount of 0 only reads it.</summary>
    private protected long Add(LogNode node, long amount)
    {
        var result = TryAdd(node, amount);
        Assert.Equal(RequestResult.Done, result?.Status);
        return Transfer.ReadReply(result).Number;
    }

    /// <summary>Adds the amount several times, and lets the running members store the result.</summary>
    private protected void Settle(LogNode node, long amount, int times = 1)
    {
        for (var i = 0; i < times; i++) Add(node, amount);
        World.Run(3);
    }

    private protected void AssertHeals()
    {
        World.Run(40);
        Assert.All(World.Members, member => Assert.Equal(LogHealth.Intact, member.Log!.Health));
        World.AssertMembersAreEqual();
    }
}
