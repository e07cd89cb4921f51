using KvStore.Core.Identity;
using KvStore.Transfer;
using KvStore.Transfer.Journals;

namespace KvStore.Cli.Transfer.Journals;

public sealed class ExportOrderSpec
{
    [Fact]
    public void An_event_that_a_projection_lacks_follows_those_that_it_has_and_so_do_the_later_ones_of_its_id()
    {
        ExportedEvent[] events =
        [
            Event("c", 1, pending: 2), Event("a", 1, pending: 1), Event("a", 2, processed: 2), Event("d", 1),
            Event("b", 1, processed: 1), Event("b", 2, pending: 3),
        ];

        var arranged = ExportOrder.Arrange(events, [1, 1]).Select(one => $"{one.Id}{one.SequenceNr}");

        Assert.Equal("d1 b1 a1 a2 c1 b2", string.Join(' ', arranged));
    }

    [Fact]
    public void Offsets_that_contradict_each_other_are_refused() => Assert.Throws<TransferAbortedException>(() =>
        ExportOrder.Arrange([Event("a", 1, processed: 1, pending: 2), Event("b", 1, processed: 2, pending: 1)], [1, 1]).ToList());

    private static ExportedEvent Event(string id, long sequenceNr, ulong processed = 0, ulong pending = 0) =>
        new(Key.Of(id), sequenceNr, processed, pending, default);
}
