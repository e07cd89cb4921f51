using KvStore.Storage.Manifests;

namespace KvStore.Storage.Compactions;

/// <summary>
/// The state of the full compaction that runs in the background: requested, running, finished or abandoned. Used under the gate.
/// </summary>
internal sealed class FullCompactionProgress
{
    private FullCompaction? _running;
    private Compaction? _step;

    /// <summary>Whether one waits for its start.</summary>
    internal bool IsRequested { get; private set; }

    /// <summary>Whether the last one ended early.</summary>
    internal bool IsAbandoned { get; private set; }

    internal bool IsRunning => _running is not null;

    /// <summary>Returns the bytes that are left to rewrite, or null if none is requested or running.</summary>
    internal long? RemainingBytes(TableSet tables) =>
        IsRequested ? tables.All.Sum(table => table.FileSize) : _running?.RemainingBytes(tables);

    /// <summary>Supersedes one that is running. The outcome of its last step no longer counts.</summary>
    internal void Request() => (IsRequested, IsAbandoned, _running, _step) = (true, false, null, null);

    internal void Begin(FullCompaction full) => (IsRequested, _running) = (false, full);

    /// <summary>Returns the next step, or null if the compaction has finished.</summary>
    internal Compaction? NextStep(TableSet tables)
    {
        _step = _running?.Next(tables);
        if (_step is null)
            _running = null;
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
            (IsRequested, IsAbandoned, _running, _step) = (false, true, null, null);
    }
}
