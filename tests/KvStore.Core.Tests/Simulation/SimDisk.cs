using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Simulation;

/// <summary>A stored hint: whether a quorum counted the copy, and when it was created.</summary>
internal readonly record struct SimHint(bool Counts, TimeSpan Since);

/// <summary>
/// One node's storage, modeled as a log. The synced part and a prefix of the rest survive a crash. Reads see all logged records.
/// </summary>
internal sealed class SimDisk
{
    private readonly List<Action<Image>> _unsynced = [];
    private Image _logged = new();
    private Image _durable = new();

    /// <summary>The keys whose stored bytes are corrupt.</summary>
    public HashSet<BucketKey> Damaged { get; } = [];

    public bool IsSynced => _unsynced.Count == 0;

    public ReplicaMeta? Meta => _logged.Meta;

    public uint Starts => _logged.Starts;

    public IReadOnlyDictionary<BucketKey, SiblingSet> States => _logged.States;

    public IReadOnlyDictionary<BucketKey, Dictionary<NodeId, SimHint>> Hints => _logged.Hints;

    public LoadResult Load(BucketKey key) =>
        Damaged.Contains(key) ? LoadResult.Unreadable : new LoadResult(_logged.States.GetValueOrDefault(key, SiblingSet.Empty));

    public SiblingSet Durable(BucketKey key) => _durable.States.GetValueOrDefault(key, SiblingSet.Empty);

    public void Store(BucketKey key, SiblingSet set, IReadOnlyList<NodeId> fallbackFor, TimeSpan now)
    {
        Damaged.Remove(key);
        Log(image =>
        {
            if (set.IsEmpty)
                image.States.Remove(key);
            else
                image.States[key] = set;
            if (set.IsEmpty)
                image.Hints.Remove(key);
            foreach (var primary in fallbackFor)
                image.Hint(key, primary, counts: true, now);
        });
    }

    public void NoteHint(BucketKey key, NodeId primary, TimeSpan now) =>
        Log(image => image.Hint(key, primary, counts: false, now));

    public void RemoveHint(BucketKey key, NodeId primary) => Log(image =>
    {
        if (image.Hints.TryGetValue(key, out var primaries) && primaries.Remove(primary) && primaries.Count == 0)
            image.Hints.Remove(key);
    });

    public void SaveMeta(ReplicaMeta meta) => Log(image => image.Meta = meta);

    public void CountStart() => Log(image => image.Starts++);

    public void Sync()
    {
        foreach (var record in _unsynced)
            record(_durable);
        _unsynced.Clear();
    }

    /// <summary>Simulates a power loss, which only a prefix of the unsynced records survives.</summary>
    public void Crash(int surviving)
    {
        foreach (var record in _unsynced.Take(surviving % (_unsynced.Count + 1)))
            record(_durable);
        _unsynced.Clear();
        _logged = _durable.Copy();
    }

    /// <summary>
    /// Deletes all keys but keeps the node's identity. The strong key also stays, because a node that lost its promises returns
    /// under a new id.
    /// </summary>
    public void Wipe(ReplicaMeta meta)
    {
        Damaged.Clear();
        _durable = new Image { Meta = meta, Starts = _durable.Starts };
        _logged = _durable.Copy();
    }

    /// <summary>Returns the hash tree entries of all readable keys.</summary>
    public IReadOnlyList<(Token Token, ulong Hash)> TreeEntries() =>
        [.. _logged.States.Where(entry => !Damaged.Contains(entry.Key)).Select(entry => (Token.Of(entry.Key), entry.Value.Hash))];

    /// <summary>The highest counter of an incarnation in anything stored.</summary>
    public ulong HighestOf(Incarnation incarnation) =>
        _logged.States.Values.Select(set => set.Context[incarnation]).DefaultIfEmpty().Max();

    private void Log(Action<Image> record)
    {
        record(_logged);
        _unsynced.Add(record);
    }

    private sealed class Image
    {
        public Dictionary<BucketKey, SiblingSet> States { get; private init; } = [];

        public Dictionary<BucketKey, Dictionary<NodeId, SimHint>> Hints { get; private init; } = [];

        public ReplicaMeta? Meta { get; set; }

        public uint Starts { get; set; }

        public void Hint(BucketKey key, NodeId primary, bool counts, TimeSpan now)
        {
            var primaries = Hints.TryGetValue(key, out var known) ? known : Hints[key] = [];
            primaries[primary] = primaries.TryGetValue(primary, out var hint)
                ? hint with { Counts = hint.Counts || counts }
                : new SimHint(counts, now);
        }

        public Image Copy() => new()
        {
            States = new(States),
            Hints = Hints.ToDictionary(entry => entry.Key, entry => entry.Value.ToDictionary()),
            Meta = Meta,
            Starts = Starts,
        };
    }
}
