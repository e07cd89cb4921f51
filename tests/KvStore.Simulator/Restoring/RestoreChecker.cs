using KvStore.Backups.Full;

namespace KvStore.Simulator.Restoring;

/// <summary>Restores one moment of a simulated backup, and compares it with the history of the postings.</summary>
internal static class RestoreChecker
{
    /// <summary>Covers the offsets and drift of the right clocks, and the error of a corrected one.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns one violation of each kind, and the restored books unless the restore was refused.</summary>
    public static (List<string> Violations, RestoredBooks? Books) Check(
        SimulatedBackup backup, PostingHistory history, DateTimeOffset moment, PostingPlaces places)
    {
        try
        {
            var books = CutReader.Read(backup.Folder, moment, places);
            return ([.. Compare(books, history, moment)], books);
        }
        catch (BackupException refusal)
        {
            return ([$"not restorable: {moment:mm:ss.fff}: {refusal.Message}"], null);
        }
    }

    /// <summary>Returns one violation of each kind.</summary>
    public static IEnumerable<string> Compare(RestoredBooks books, PostingHistory history, DateTimeOffset moment) =>
        history.Check(books, moment - Tolerance, moment + Tolerance).GroupBy(one => one.Split(':')[0])
            .Select(kind => $"{kind.First()} ({kind.Count()} such at {moment:mm:ss.fff})");
}
