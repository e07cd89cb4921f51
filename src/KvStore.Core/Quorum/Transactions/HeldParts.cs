using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// A replica's index of its <see cref="PreparedPart"/>s, and its memory of those that it has ended. Owned by one
/// <see cref="ReservedKeys"/>; not thread-safe.
/// <para>Invariants: (1) a part is held from the moment that it is computed until its end is stored; (2) the replica claims to
/// have seen no dot of a held part, because the result would otherwise count as reaped; (3) if a committed part counts as ended,
/// its results are merged here.</para>
/// </summary>
internal sealed class HeldParts
{
    /// <summary>Forgetting an end is safe: a copy or a mark of that part then waits for recovery.</summary>
    private const int MaxEnded = 256;

    private readonly Dictionary<RequestId, List<Entry>> _entries = [];
    private readonly Dictionary<BucketKey, ImmutableArray<Entry>> _entriesOfKey = [];
    private readonly Dictionary<RequestId, int> _endedRounds = [];
    private readonly Queue<RequestId> _endedOrder = new();

    /// <summary>For each incarnation, the part with its lowest dot. Empty after a change.</summary>
    private readonly Dictionary<Incarnation, PreparedPart> _lowest = [];

    public bool IsEmpty => _entries.Count == 0;

    public IEnumerable<PreparedPart> All => _entries.Values.SelectMany(static entries => entries, static (_, one) => one.Part);

    public IEnumerable<PreparedPart> Of(RequestId transaction) =>
        _entries.TryGetValue(transaction, out var entries) ? entries.Select(static entry => entry.Part) : [];

    public ImmutableArray<BucketKey> MarksOf(BucketKey key) =>
        ImmutableArray.CreateRange(EntriesOf(key), static entry => entry.Mark);

    /// <summary>Whether a part that reserves the key has yet to reach the disk.</summary>
    public bool IsPreparing(BucketKey key) => EntriesOf(key).Any(static entry => !entry.IsStored);

    public bool IsStored(PreparedPart part) =>
        Find(_entries.GetValueOrDefault(part.Name.Id), part.Version.Dot) is { IsStored: true };

    /// <summary>Whether a write was made without knowing of a part. One that follows the part's dots proves its end.</summary>
    public bool IsBypassedBy(BucketKey key, VersionVector written)
    {
        foreach (var entry in EntriesOf(key))
        {
            if (!HasEnded(entry.Mark) && !written.Covers(entry.Part.FirstDot)) return true;
        }

        return false;
    }

    public bool HasEnded(RequestId transaction, int round) =>
        _endedRounds.TryGetValue(transaction, out var last) && round <= last;

    public bool HasEnded(BucketKey mark) =>
        PartKeys.IsMark(mark) && HasEnded(PartKeys.TransactionOf(mark), PartKeys.RoundOf(mark));

    public void OnEnded(RequestId transaction, int round)
    {
        if (_endedRounds.TryAdd(transaction, round)) _endedOrder.Enqueue(transaction);
        else _endedRounds[transaction] = Math.Max(_endedRounds[transaction], round);
        if (_endedOrder.Count >= MaxEnded) _endedRounds.Remove(_endedOrder.Dequeue());
    }

    /// <summary>Called when the replica may have lost the results of the parts that it has ended.</summary>
    public void ForgetEnds()
    {
        _endedRounds.Clear();
        _endedOrder.Clear();
    }

    /// <summary>Lowers a claim to have seen events, so that it covers no reserved dot.</summary>
    public VersionVector Limit(VersionVector seen)
    {
        foreach (var part in Lowest().Values) seen = part.Limit(seen);
        return seen;
    }

    /// <inheritdoc cref="Limit(VersionVector)"/>
    public Dot Limit(Dot own) =>
        Lowest().TryGetValue(own.Incarnation, out var part) ? own with { Counter = part.FirstDot.Counter - 1 } : own;

    /// <summary>Returns the parts in a state of a transaction's record, without decoding those that are held.</summary>
    public List<PreparedPart> In(RequestId transaction, SiblingSet record)
    {
        var parts = new List<PreparedPart>(record.Count);
        foreach (var version in record.Siblings)
        {
            if ((Find(_entries.GetValueOrDefault(transaction), version.Dot)?.Part ?? PreparedPart.Of(version)) is { } part)
                parts.Add(part);
        }

        return parts;
    }

    /// <summary>Replaces the index. The parts on disk have probably missed their ends, so the next check reports them.</summary>
    public void Load(IEnumerable<(BucketKey Record, SiblingSet State)> stored)
    {
        _entries.Clear();
        _entriesOfKey.Clear();
        ForgetEnds();
        _lowest.Clear();
        foreach (var (record, state) in stored)
        {
            if (PartKeys.IsRecord(record)) Update(PartKeys.TransactionOf(record), state, SiblingSet.Empty);
        }

        foreach (var entry in _entries.Values.SelectMany(static entries => entries))
            entry.Checks = PartRecovery.MaxChecks;
    }

    /// <summary>Records the stored state of a transaction's record, and the one that is being stored.</summary>
    public void Update(RequestId transaction, SiblingSet stored, SiblingSet storing)
    {
        if (!_entries.TryGetValue(transaction, out var entries)) _entries[transaction] = entries = new List<Entry>(capacity: 1);
        AddNew(entries, stored);
        AddNew(entries, storing);
        for (var i = entries.Count - 1; i >= 0; i--)
        {
            var entry = entries[i];
            entry.IsStored = stored.Contains(entry.Part.Version.Dot);
            if (entry.IsStored || storing.Contains(entry.Part.Version.Dot)) continue;
            entries.RemoveAt(i);
            foreach (var key in entry.Part.Keys)
            {
                if (EntriesOf(key).Remove(entry) is { IsEmpty: false } others) _entriesOfKey[key] = others;
                else _entriesOfKey.Remove(key);
            }
        }

        if (entries.Count == 0) _entries.Remove(transaction);
        _lowest.Clear();
    }

    /// <summary>Returns the parts whose coordinators seem to have failed. Call it about once a second.</summary>
    public List<PreparedPart> CheckOverdue()
    {
        var overdue = new List<PreparedPart>();
        foreach (var entry in _entries.Values.SelectMany(static entries => entries))
        {
            entry.Checks++;
            if (entry.Checks >= PartRecovery.ChecksBefore(entry.Part.Keys.Length)) overdue.Add(entry.Part);
        }

        return overdue;
    }

    private static Entry? Find(List<Entry>? entries, Dot dot)
    {
        for (var i = 0; i < entries?.Count; i++)
        {
            if (entries[i].Part.Version.Dot == dot) return entries[i];
        }

        return null;
    }

    private ImmutableArray<Entry> EntriesOf(BucketKey key) => _entriesOfKey.TryGetValue(key, out var entries) ? entries : [];

    private void AddNew(List<Entry> entries, SiblingSet record)
    {
        foreach (var version in record.Siblings)
        {
            if (Find(entries, version.Dot) is not null || PreparedPart.Of(version) is not { } part) continue;
            entries.Add(new Entry(part));
            foreach (var key in part.Keys) _entriesOfKey[key] = EntriesOf(key).Add(entries[^1]);
        }
    }

    private Dictionary<Incarnation, PreparedPart> Lowest()
    {
        if (_lowest.Count > 0) return _lowest;
        foreach (var entries in _entries.Values)
        {
            foreach (var entry in entries)
            {
                var first = entry.Part.FirstDot;
                if (!_lowest.TryGetValue(first.Incarnation, out var other) || first < other.FirstDot)
                    _lowest[first.Incarnation] = entry.Part;
            }
        }

        return _lowest;
    }

    private sealed class Entry(PreparedPart part)
    {
        public PreparedPart Part { get; } = part;

        public BucketKey Mark { get; } = PartKeys.MarkOf(part.Name.Id, part.Round);

        public bool IsStored { get; set; }

        public int Checks { get; set; }
    }
}
