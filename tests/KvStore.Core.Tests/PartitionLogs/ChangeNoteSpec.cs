using KvStore.Core.Changes;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Tests.PartitionLogs;

public sealed class ChangeNoteSpec
{
    [Fact]
    public void A_member_lists_the_keys_of_a_batch_that_it_has_accepted_and_never_applies()
    {
        var change = new ListedChange(BucketName.Default, new ChangeEntry(Key.Of("k"), Version: 7).Encode());
        var open = LogBatch.Of(ChangeNote.AppendTo([], [change]), default);
        var output = new LogOutput(Nodes.A);
        var state = new LogState(RingEpoch.None) { CopyFrom = [] };
        var member = new LogMember(state, open, new LogOptions(), output);

        member.Salvage();

        var listed = output.Effects.OfType<LogEffect.Store>().SelectMany(static store => ChangeNote.In(store) ?? []);
        Assert.Equal([new ChangeEntry(Key.Of("k"), Version: 0)], ChangeEntry.ReadAll(Assert.Single(listed).Entry));
    }
}
