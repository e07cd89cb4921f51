using KvStore.Client;
using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Persistence.Storage;

/// <summary>
/// Stops the actors that have recovered from a journal which has since been emptied or restored. They would write their old state
/// into the new journal. Its heads cannot fence them, because an id may have none, or one that names this system as its writer.
/// Thread-safe.
/// </summary>
internal sealed class StaleActors
{
    private readonly Lock _gate = new();
    private JournalIdentity? _journal;

    /// <summary>The hashes of the ids that have recovered from the present journal. Null while that is the first one.</summary>
    private HashSet<ulong>? _recovered;

    public void OnOpened(JournalIdentity journal)
    {
        lock (_gate)
        {
            if (_journal is not null && _journal != journal) _recovered = [];
            _journal = journal;
        }
    }

    public void OnRecovery(JournalIdentity journal, Key id)
    {
        lock (_gate)
        {
            if (journal == _journal) _recovered?.Add(StableHash.Of(id.Span));
        }
    }

    /// <exception cref="KvException">The id has not recovered since the journal was replaced.</exception>
    public void RequireRecovered(Key id)
    {
        lock (_gate)
        {
            if (_recovered is null || _recovered.Contains(StableHash.Of(id.Span))) return;
        }
        throw ResultExtensions.Failure(
            WriteStatus.NotDone,
            $"The journal has been emptied or restored since persistence id {id} was recovered. Nothing was changed. "
            + "This actor is stale, and must recover again.");
    }
}
