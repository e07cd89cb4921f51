using System.Collections.Immutable;
using System.Runtime.InteropServices;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// A replica's index of its <see cref="PreparedPart"/>s, and its memory of those that it has ended. Owned by one
/// replica; not thread-safe.
/// <para>Invariants: (1) a part is held from the moment that it is computed until its end is stored; (2) the replica claims to
/// have seen no dot of a held part, because the result would otherwise count as reaped; (3) if a committed part counts as ended,
/// its results are merged here.</para>
/// <para>They depend on the replica's stores and on its peers, so <c>PreparedPartSpec</c> and <c>PreparedPartModelSpec</c> check
/// them.</para>
/// </summary>
internal sealed class HeldParts
{
    /// <summary>Forgetting an end is safe: a copy or a mark of that part then waits for recovery.</summary>
    private const int MaxEnded = 256;

    private readonly Dictionary<RequestId, List<Entry>> _entries = [];
    private readonly Dictionary<BucketKey, ImmutableArray<Entry>> _entriesOfKey = [];
    private readonly Dictionary<RequestId, int> _endedRounds = [];
    private readonly Queue<RequestId> _endedOrder = new();

    /// <summary>For each incarnation, the part with its lowest dot. Empty after such a part has ended.</summary>
    private readonly List<PreparedPart> _lowest = [];

    public bool IsEmpty => _entries.Count == 0;

    public IEnumerable<PreparedPart> All => _entries.Values.SelectMany(static entries => entries, static (_, one) => one.Part);

    public IEnumerable<PreparedPart> Of(RequestId transaction) =>
        _entries.TryGetValue(transaction, out var entries) ? entries.Select(static entry => entry.Part) : [];

    public PreparedPart? Find(RequestId transaction, ulong stamp)
    {
        foreach (var entry in CollectionsMarshal.AsSpan(_entries.GetValueOrDefault(transaction)))
        {
            if (entry.Part.Stamp == stamp) return entry.Part;
        }

        return null;
    }

    public ImmutableArray<BucketKey> MarksOf(BucketKey key) =>
        IsEmpty ? [] : ImmutableArray.CreateRange(EntriesOf(key), static entry => entry.Mark);

    /// <summary>Whether a part that reserves the key has yet to reach the disk.</summary>
    public bool IsPreparing(BucketKey key) => EntriesOf(key).Any(static entry => !entry.IsStored);

    public bool Holds(PreparedPart part) => Find(_entries.GetValueOrDefault(part.Name.Id), part.Version.Dot) is not null;

    public bool IsStored(PreparedPart part) =>
        Find(_entries.GetValueOrDefault(part.Name.Id), part.Version.Dot) is { IsStored: true };

    /// <summary>Returns the part that renames exactly the cells that a key has here, or null.</summary>
    public PreparedPart? RenamingFrom(BucketKey key, SiblingSet held)
    {
        if (IsEmpty || held.Cells.IsEmpty) return null;
        foreach (var entry in EntriesOf(key))
        {
            if (!entry.LacksSource && entry.Part.Renames?.Takes(key, held.Cells) == true) return entry.Part;
        }

        return null;
    }

    /// <summary>
    /// Records that this replica cannot commit a transaction's renames alone. Its other sources then need no protection, which
    /// would keep out the results that it needs: in a swap, each source also gets one.
    /// </summary>
    public void OnSourceLacking(RequestId transaction)
    {
        foreach (var entry in _entries.GetValueOrDefault(transaction) ?? []) entry.LacksSource = true;
    }

    /// <summary>Whether a write was made without knowing of a part. One that follows the part's dots proves its end.</summary>
    public bool IsBypassedBy(BucketKey key, VersionVector written)
    {
        foreach (var entry in EntriesOf(key))
        {
            // A leader ends a part, and sends the next write of its key while that end is still being stored here.
            if (HasEnded(entry.Mark)) continue;

            // This replica has missed the end, and the write builds on the result. Refusing it would fail writes until recovery.
            if (written.Covers(entry.Part.FirstDot)) continue;

            // A new leader has missed the part, and overwrites its key. The commit would then add a result that was computed
            // from the overwritten value, and is concurrent with the write.
            return true;
        }

        return false;
    }

    /// <summary>
    /// A coordinator releases round 2, and prepares the part again in round 3. The end of round 2 must not hide that reservation.
    /// </summary>
    public bool HasEnded(RequestId transaction, int round) =>
        _endedRounds.TryGetValue(transaction, out var last) && round <= last;

    public bool HasEnded(BucketKey mark) =>
        PartKeys.IsMark(mark) && HasEnded(PartKeys.TransactionOf(mark), PartKeys.RoundOf(mark));

    public void OnEnded(RequestId transaction, int round)
    {
        if (_endedRounds.TryGetValue(transaction, out var last))
        {
            // A release may arrive after the final end. A lower round would let a late copy reserve the keys again.
            _endedRounds[transaction] = Math.Max(last, round);
        }
        else
        {
            _endedRounds.Add(transaction, round);
            _endedOrder.Enqueue(transaction);
        }

        if (_endedOrder.Count < MaxEnded) return;
        var oldest = _endedOrder.Dequeue();
        _endedRounds.Remove(oldest);
    }

    /// <summary>
    /// Called when the replica may have lost the results of the parts that it has ended. Another primary may still report such a
    /// part instead of its result. A leader that ignored this mark would run commands on the value from before the commit.
    /// </summary>
    public void ForgetEnds()
    {
        _endedRounds.Clear();
        _endedOrder.Clear();
    }

    /// <summary>
    /// Lowers a claim to have seen events, so that it covers no reserved dot. A prepares a part, and an exchange gives B its
    /// claim to have seen all its own dots. No key has the reserved ones yet, so B would drop the committed results as reaped.
    /// </summary>
    public VersionVector Limit(VersionVector seen)
    {
        foreach (var part in Lowest()) seen = part.Limit(seen);
        return seen;
    }

    /// <inheritdoc cref="Limit(VersionVector)"/>
    public Dot Limit(Dot own)
    {
        foreach (var part in Lowest())
        {
            if (part.FirstDot.Incarnation == own.Incarnation) return own with { Counter = part.FirstDot.Counter - 1 };
        }

        return own;
    }

    /// <summary>Returns the parts in a state of a transaction's record, without decoding those that are held.</summary>
    public List<PreparedPart> In(RequestId transaction, SiblingSet record)
    {
        var parts = new List<PreparedPart>(record.Count);
        foreach (var version in record.Siblings)
        {
            var held = Find(_entries.GetValueOrDefault(transaction), version.Dot);
            var part = held?.Part ?? PreparedPart.Of(version);
            if (part is not null) parts.Add(part);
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
        if (!_entries.TryGetValue(transaction, out var entries))
        {
            entries = new List<Entry>(capacity: 1);
            _entries[transaction] = entries;
        }

        AddNew(entries, stored);

        // The part's dots are minted before it is on disk. Until then, a claim could cover them, or a write could pass its keys.
        AddNew(entries, storing);
        for (var i = entries.Count - 1; i >= 0; i--)
        {
            var entry = entries[i];
            entry.IsStored = stored.Contains(entry.Part.Version.Dot);

            // The results are stored together with the end. If the keys were free before that store has completed, a read would
            // find neither the part nor its results.
            if (entry.IsStored) continue;
            if (storing.Contains(entry.Part.Version.Dot)) continue;
            entries.RemoveAt(i);
            if (_lowest.Contains(entry.Part)) _lowest.Clear();
            foreach (var key in entry.Part.Keys)
            {
                // A replica that has missed the end of one part can hold another for the same key, which must stay reserved.
                var others = EntriesOf(key).Remove(entry);
                if (others.IsEmpty) _entriesOfKey.Remove(key);
                else _entriesOfKey[key] = others;
            }
        }

        if (entries.Count == 0) _entries.Remove(transaction);
    }

    /// <summary>
    /// Returns the parts whose coordinators may have failed, and whether one that runs may need more time. Call it about once a
    /// second.
    /// </summary>
    public List<(PreparedPart Part, bool MayNeedLonger)> CheckOverdue()
    {
        var overdue = new List<(PreparedPart, bool)>();
        foreach (var entry in _entries.Values.SelectMany(static entries => entries))
        {
            entry.Checks++;
            var mayNeedLonger = entry.Checks < PartRecovery.ChecksBefore(entry.Part.Keys.Length);
            if (entry.Checks >= PartRecovery.MinChecks) overdue.Add((entry.Part, mayNeedLonger));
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
            if (Find(entries, version.Dot) is not null) continue;
            if (PreparedPart.Of(version) is not { } part) continue;
            var entry = new Entry(part);
            var isLowestKnown = _lowest.Count > 0 || _entriesOfKey.Count == 0;
            if (isLowestKnown) RecordIfLowest(part);
            entries.Add(entry);
            foreach (var key in part.Keys) _entriesOfKey[key] = EntriesOf(key).Add(entry);
        }
    }

    private List<PreparedPart> Lowest()
    {
        if (_lowest.Count > 0) return _lowest;
        foreach (var entries in _entries.Values)
        {
            foreach (var entry in entries) RecordIfLowest(entry.Part);
        }

        return _lowest;
    }

    /// <summary>A claim covers all lower counters, so one that stopped below a later part would cover an earlier one.</summary>
    private void RecordIfLowest(PreparedPart part)
    {
        for (var i = 0; i < _lowest.Count; i++)
        {
            if (_lowest[i].FirstDot.Incarnation != part.FirstDot.Incarnation) continue;
            if (part.FirstDot < _lowest[i].FirstDot) _lowest[i] = part;
            return;
        }

        _lowest.Add(part);
    }

    private sealed class Entry(PreparedPart part)
    {
        public PreparedPart Part { get; } = part;

        public BucketKey Mark { get; } = PartKeys.MarkOf(part.Name.Id, part.Round);

        public bool IsStored { get; set; }

        public bool LacksSource { get; set; }

        public int Checks { get; set; }
    }
}
