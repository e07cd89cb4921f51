using KvStore.Storage.Format;
using KvStore.Storage.Manifests;

namespace KvStore.Storage.Compactions;

/// <summary>
/// The state of a full compaction: requested, running, finished or abandoned. While its next merge does not fit on the disk, it
/// makes room by purging single tables, in passes over all of them. Used under the gate.
/// </summary>
internal sealed class FullCompactionProgress
{
    private readonly HashSet<FileNumber> _visited = [];
    private FullCompaction? _running;
    private Compaction? _step;
    private long _bytesBeforePass;

    /// <summary>Whether one waits for its start.</summary>
    internal bool IsRequested { get; private set; }

    /// <summary>Whether the last one ended early.</summary>
    internal bool IsAbandoned { get; private set; }

    internal bool IsRunning => _running is not null;

    /// <summary>Returns the bytes that are left to rewrite, or null if none is requested or running.</summary>
    internal long? RemainingBytes(TableSet tables) =>
        IsRequested ? tables.All.Sum(table => table.FileSize) : _running?.RemainingBytes(tables);

    /// <summary>Supersedes one that is running. The outcome of its last step no longer counts.</summary>
    internal void Request()
    {
        IsRequested = true;
        IsAbandoned = false;
        _running = null;
        _step = null;
    }

    internal void Begin(FullCompaction full)
    {
        IsRequested = false;
        _running = full;
        _visited.Clear();
    }

    /// <summary>Returns the next step, or null if the compaction has finished or is abandoned for lack of space.</summary>
    internal Compaction? NextStep(TableSet tables, SpaceBudget budget)
    {
        _step = _running?.Next(tables);
        if (_step is null)
            _running = null;
        else if (!budget.Fits(_step))
        {
            _step = NextPurge(tables, budget.ForPurge);
            if (_step is null)
                Abandon();
        }

        return _step;
    }

    /// <summary>A full compaction is optional, so it must not fill the disk again and again.</summary>
    internal void OnFailed(Compaction compaction)
    {
        if (ReferenceEquals(compaction, _step))
            Abandon();
    }

    /// <summary>Ends the one that is requested or running, if any.</summary>
    internal void Abandon()
    {
        if (IsRequested || IsRunning)
        {
            IsRequested = false;
            IsAbandoned = true;
            _running = null;
            _step = null;
        }
    }

    /// <summary>A pass that has freed space is repeated, for the tables that had no room in it.</summary>
    private Compaction? NextPurge(TableSet tables, long room)
    {
        long bytes = tables.All.Sum(table => table.FileSize);
        if (FirstUnvisited(tables) is null && bytes < _bytesBeforePass)
            _visited.Clear();
        if (_visited.Count == 0)
            _bytesBeforePass = bytes;
        if (FirstUnvisited(tables) is not { } purge)
            return null;
        _visited.Add(purge.Inputs[0].Number);
        return purge with { PurgeRoom = room };
    }

    private Compaction? FirstUnvisited(TableSet tables) =>
        _running!.Purges(tables).FirstOrDefault(purge => !_visited.Contains(purge.Inputs[0].Number));
}
