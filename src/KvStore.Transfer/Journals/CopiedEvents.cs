using KvStore.Core.Journals;

namespace KvStore.Transfer.Journals;

/// <summary>
/// Checks that an unfinished import has come from the same source. Another database can have the same ids with higher sequence
/// numbers, and would look like a later state. Only samples are compared, because the last run is downtime.
/// </summary>
internal static class CopiedEvents
{
    private const int SampleEvents = 64;

    /// <summary>Compares the first events, and those just before the journal's position.</summary>
    /// <exception cref="TransferAbortedException">The journal has another event than the source.</exception>
    public static async Task Check(ISqlSource source, ClusterJournal journal)
    {
        var position = journal.Layout.Importing ?? 0;
        long[] starts = position > SampleEvents ? [0, position - SampleEvents] : [0];
        foreach (var start in starts)
        {
            foreach (var wanted in source.Events(after: start).Take(SampleEvents))
            {
                var sequenceNr = wanted.Event.SequenceNr;
                var rows = await journal.Reader.Get(journal.Reader.SliceOf(wanted.Id), JournalKeys.Event(wanted.Id, sequenceNr));
                if (rows[0] is not { } row || IsSame(wanted, row)) continue;
                throw new TransferAbortedException(
                    $"Event {sequenceNr} of {SqlValues.Quote(wanted.Id)} differs from the one that an earlier run has imported, "
                    + "so this is another database, or its rows were edited. Name another bucket, or drop this one.");
            }
        }
    }

    private static bool IsSame(ImportedEvent wanted, byte[] row)
    {
        var stored = JournalEvent.Decode(wanted.Event.SequenceNr, row, out var ordering);
        var storedBytes = JournalScan.PayloadOf(wanted.Id, stored).Value.Bytes;
        var wantedBytes = JournalScan.PayloadOf(wanted.Id, wanted.Event).Value.Bytes;
        return ordering == wanted.Ordering && storedBytes.Span.SequenceEqual(wantedBytes.Span);
    }
}
