using KvStore.Core.Identity;
using KvStore.Core.Journals;

namespace KvStore.Persistence.Storage;

/// <summary>
/// The recent loads of snapshots, until their recoveries replay events. A load without a recovery is forgotten with its
/// generation. Thread-safe.
/// </summary>
internal sealed class SnapshotLoads
{
    /// <summary>Far more than the recoveries that Akka.Persistence runs at once.</summary>
    private const int MaxPerGeneration = 16 * 1024;

    private readonly Lock _gate = new();
    private Dictionary<Key, SnapshotLoad> _newer = [], _older = [];

    public void Add(Key id, SnapshotLoad load)
    {
        lock (_gate)
        {
            if (_newer.Count == MaxPerGeneration)
            {
                _older = _newer;
                _newer = [];
            }
            _older.Remove(id);
            _newer[id] = load;
        }
    }

    /// <summary>Returns the last load of an id, or null.</summary>
    public SnapshotLoad? Find(Key id)
    {
        lock (_gate) return _newer.TryGetValue(id, out var load) || _older.TryGetValue(id, out load) ? load : null;
    }

    /// <summary>Removes and returns the last load of an id, or returns null.</summary>
    public SnapshotLoad? Take(Key id)
    {
        lock (_gate) return _newer.Remove(id, out var load) || _older.Remove(id, out load) ? load : null;
    }
}

/// <param name="Journal">The journal that was read.</param>
/// <param name="Criteria">What the actor has asked for.</param>
/// <param name="SequenceNr">That of the snapshot that it has got; 0 for none.</param>
internal readonly record struct SnapshotLoad(JournalIdentity Journal, SnapshotCriteria Criteria, long SequenceNr);
