using KvStore.Backups.Full;
using KvStore.Core.Identity;
using KvStore.Data;

namespace KvStore.Backups.Continuous;

/// <summary>
/// Finds out whether the nodes have written anything since the last stored cut. If not, that cut also is the state at the current
/// one, and no chunk is needed. The nodes keep their logs meanwhile. Only the rounds call it.
/// </summary>
internal sealed class IdleProbe(ILogSource source, FollowOptions options)
{
    /// <summary>How far each node's log is known to have no data, beyond its run.</summary>
    private readonly Dictionary<NodeId, ulong> _read = [];

    /// <summary>The nodes whose last pull had no data. Any other pull may have stored a write that follows its cut.</summary>
    private readonly HashSet<NodeId> _quietNodes = [];
    private Moment? _lastQuietCut;

    /// <summary>Returns whether entries have only records that an idle node writes, and that no restore needs.</summary>
    public static bool IsQuiet(ReadOnlyMemory<byte> entries)
    {
        foreach (var entry in LogEntries.In(entries))
        {
            if (entry.Image is not null) return false;
            var rest = entry.Operations.Span;
            while (LogEntries.TryTake(ref rest, out _, out var key, out _))
            {
                if (!IsBookkeeping(key)) return false;
            }
        }
        return true;
    }

    /// <summary>Probing begins after a round without data, so a busy cluster's logs are not read twice.</summary>
    public void OnStored(IReadOnlyList<LogPull> pulls, Catalog catalog)
    {
        _read.Clear();
        foreach (var pull in pulls)
        {
            if (pull.IsQuiet) _quietNodes.Add(pull.Run.Node);
            else _quietNodes.Remove(pull.Run.Node);
        }
        _lastQuietCut = pulls.All(pull => pull.IsQuiet) ? catalog.LastStored : null;
    }

    /// <summary>Seals a cut, and returns whether no data precedes it.</summary>
    /// <param name="catalog">The committed catalog.</param>
    /// <param name="answering">The nodes that have replied in this round.</param>
    /// <param name="cut">The round's cut.</param>
    /// <param name="waitFor">Waits for a task, but only as long as a round may.</param>
    /// <param name="cancelled">Ends the requests.</param>
    public async Task<bool> IsIdle(
        Catalog catalog, IEnumerable<NodeId> answering, Moment cut, Func<Task, Task> waitFor, CancellationToken cancelled)
    {
        // After an interruption, a pull must check that each log still is the same.
        var isSteady = cut.Time - _lastQuietCut?.Time < 2 * options.RoundEvery;
        _lastQuietCut = null;
        var runs = answering.Select(catalog.OpenRunOf).OfType<LogRun>().ToList();

        // A slow node's pull is committed alone, so the last commit does not speak for the other nodes.
        var wereAllQuiet = runs.TrueForAll(run => _quietNodes.Contains(run.Node));
        if (!isSteady || !wereAllQuiet || !FormLastCut(runs, catalog)) return false;

        var reading = Task.WhenAll(
            runs.Select(run => QuietEnd(run, _read.GetValueOrDefault(run.Node, run.Head.Sequence), catalog, cut, cancelled)));
        await waitFor(reading);
        if (!reading.IsCompleted) return false;
        var ends = await reading;
        if (ends.Contains(null)) return false;
        foreach (var (run, end) in runs.Zip(ends)) _read[run.Node] = end!.Value;
        _lastQuietCut = cut;
        return true;
    }

    /// <summary>
    /// Each seal advances a node's position, which its peers then record. The first reap pass of each partition marks its due
    /// index, also if it is empty, and a node that lacks the mark only repeats that pass.
    /// </summary>
    private static bool IsBookkeeping(ReadOnlySpan<byte> key) =>
        key.SequenceEqual(DataKeys.Mark) || key.SequenceEqual(DataKeys.Generation) || key.SequenceEqual(DataKeys.Followers)
        || key.SequenceEqual(DataKeys.PeerPositions) || key.SequenceEqual(DataKeys.Scrub) || DataKeys.IsDueIndexMark(key);

    /// <summary>The same logs that have covered the last cut cover a later one, if nothing in them has changed.</summary>
    private static bool FormLastCut(List<LogRun> runs, Catalog catalog)
    {
        if (catalog.LastStored is not { } last) return false;
        if (runs.Count != catalog.Runs.Count(run => run.Sealed?.Stamp >= last.Stamp)) return false;

        // A newer base serves no time until a chunk has reached its cut.
        return runs.TrueForAll(run => run.Sealed == last && run.Bases is [.., var newest] && newest.Cut.Stamp <= last.Stamp);
    }

    /// <summary>Returns the sequence number of the seal, or null if the log has data before it, or cannot be read.</summary>
    private async Task<ulong?> QuietEnd(LogRun run, ulong after, Catalog catalog, Moment cut, CancellationToken cancelled)
    {
        try
        {
            var seal = await source.Seal(run.Node, cut.Stamp, cancelled);
            if (seal.DataSet != run.DataSet || seal.Sequence <= after) return null;
            var piece = await source.ReadLog(run.Node, catalog.Reader!, after, imageOffset: 0, seal.Sequence, cancelled);
            return piece?.Last >= seal.Sequence && IsQuiet(piece.Bytes) ? piece.Last : null;
        }
        catch (Exception problem) when (problem is NodeUnavailableException or BackupException)
        {
            // The pull that follows reports it.
            return null;
        }
    }
}
