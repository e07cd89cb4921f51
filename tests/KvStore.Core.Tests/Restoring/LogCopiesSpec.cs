using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Paxos;
using KvStore.Core.Restoring;

namespace KvStore.Core.Tests.Restoring;

public sealed class LogCopiesSpec
{
    [Fact]
    public void A_restore_takes_the_most_advanced_complete_copy_and_the_open_batch_with_the_highest_ballot()
    {
        Assert.Equal((1, 2), LogCopies.Choose([At(4, round: 9), At(5, round: 2), At(5, round: 3), null]));
        Assert.Equal((0, -1), LogCopies.Choose([At(5), At(9) with { CopyFrom = [] }]));
        Assert.Equal((1, -1), LogCopies.Choose([At(5), At(1) with { Since = RingEpoch.First }]));
        Assert.Equal((-1, -1), LogCopies.Choose([null]));
    }

    private static LogState At(ulong slot, ulong round = 0) => new(RingEpoch.None)
    {
        Applied = new LogPosition(slot, slot),
        Accepted = round == 0 ? Ballot.None : new Ballot(RingEpoch.First, round, new NodeId(0, 1), 1),
    };
}
