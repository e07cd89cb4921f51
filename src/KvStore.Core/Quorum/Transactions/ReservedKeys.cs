using System.Collections.Immutable;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>
/// A replica's index of the reservations that it stores. Owned by one replica; not thread-safe.
/// <para>Invariant: a key is marked from the moment that its reservation is computed until the reservation's end is stored. A
/// mark may be stale, because the replica may have missed that end. Only a leader's quorum read of the record is certain.</para>
/// </summary>
internal sealed class ReservedKeys
{
    /// <summary>The number of checks that find the same reservation before it is overdue.</summary>
    public const int OverdueAfterChecks = 3;

    private readonly Dictionary<BucketKey, ImmutableArray<BucketKey>> _recordsOfKey = [];
    private readonly Dictionary<BucketKey, Entry[]> _entries = [];

    /// <summary>The reservations of the transactions that a log decides.</summary>
    public HeldParts Parts { get; } = new();

    public bool IsEmpty => _entries.Count == 0 && Parts.IsEmpty;

    /// <summary>Returns the records of a key's <see cref="Reservation"/>s, and the marks of its prepared parts.</summary>
    public ImmutableArray<BucketKey> RecordsOf(BucketKey key) =>
        IsEmpty ? [] : _recordsOfKey.GetValueOrDefault(key, []).AddRange(Parts.MarksOf(key));

    /// <summary>Replaces the index with the records that are on disk.</summary>
    public void Load(IReadOnlyList<(BucketKey Record, SiblingSet State)> stored)
    {
        _entries.Clear();
        _recordsOfKey.Clear();
        foreach (var (record, state) in stored) Update(record, state, storing: null);
        Parts.Load(stored);
    }

    /// <summary>Records a key's stored state and the one that is being stored. Ignores keys that are not records.</summary>
    public void Update(BucketKey record, SiblingSet? stored, SiblingSet? storing)
    {
        if (PartKeys.IsRecord(record))
            Parts.Update(PartKeys.TransactionOf(record), stored ?? SiblingSet.Empty, storing ?? SiblingSet.Empty);
        if (!TransactionKeys.IsReservation(record)) return;
        var before = Remove(record);
        Entry[] entries =
        [
            .. Reservation.In(stored).UnionBy(Reservation.In(storing), held => held.Transaction).Select(reservation =>
                Array.Find(before, known => known.Reservation.Transaction == reservation.Transaction) ?? new Entry(reservation)),
        ];
        if (entries.Length == 0) return;
        _entries[record] = entries;
        foreach (var key in KeysOf(entries)) _recordsOfKey[key] = _recordsOfKey.GetValueOrDefault(key, []).Add(record);
    }

    /// <summary>
    /// Returns the reservations whose coordinators seem to have failed. Call it about once a second. Counting calls instead of
    /// reading a clock ignores the time for which this node was paused.
    /// </summary>
    /// <param name="isValid">Whether a reservation's bucket still exists. If not, the reservation is dropped.</param>
    public List<Reservation> CheckOverdue(Func<Reservation, bool> isValid)
    {
        var overdue = new List<Reservation>();
        foreach (var (record, entries) in _entries)
        {
            var valid = Array.FindAll(entries, entry => isValid(entry.Reservation));
            if (valid.Length == 0) Remove(record);
            foreach (var entry in valid)
            {
                if (++entry.Checks >= OverdueAfterChecks) overdue.Add(entry.Reservation);
            }
        }

        return overdue;
    }

    private static IEnumerable<BucketKey> KeysOf(Entry[] entries) =>
        entries.SelectMany(entry => entry.Reservation.BucketKeys).Distinct();

    private Entry[] Remove(BucketKey record)
    {
        if (!_entries.Remove(record, out var entries)) return [];
        foreach (var key in KeysOf(entries))
        {
            if (_recordsOfKey[key].Remove(record) is { IsEmpty: false } others) _recordsOfKey[key] = others;
            else _recordsOfKey.Remove(key);
        }

        return entries;
    }

    private sealed class Entry(Reservation reservation)
    {
        public Reservation Reservation => reservation;

        public int Checks { get; set; }
    }
}
