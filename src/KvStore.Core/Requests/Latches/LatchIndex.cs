namespace KvStore.Core.Latches;

/// <summary>
/// Finds claims by their latches. A latch is a hash already, so its low bits select a list. They include its mode, so that a
/// reader does not pay for the other readers. Not thread-safe.
/// </summary>
internal sealed class LatchIndex
{
    /// <summary>Every pipelined command needs an entry at every node, so this many are kept for reuse.</summary>
    private const int MaxSpare = 4096;

    /// <summary>An even number, so that the two modes of a latch have different lists.</summary>
    private const int Lists = 4096;

    private readonly Entry?[] _first = new Entry?[Lists];
    private readonly Stack<Entry> _spare = new();

    public void Add(LatchClaim claim, ReadOnlySpan<LatchKey> keys)
    {
        foreach (var key in keys)
        {
            ref var first = ref ListOf(key);
            if (first?.Claim == claim && first.Key == key) continue;
            var entry = _spare.TryPop(out var spare) ? spare : new Entry();
            entry.Claim = claim;
            entry.Key = key;
            entry.NextOfClaim = claim.Entries;
            entry.Next = first;
            first?.Previous = entry;
            first = entry;
            claim.Entries = entry;
            claim.KeyCount++;
        }
    }

    public void Remove(LatchClaim claim)
    {
        while (claim.Entries is { } entry)
        {
            claim.Entries = entry.NextOfClaim;
            entry.Next?.Previous = entry.Previous;
            if (entry.Previous is not null) entry.Previous.Next = entry.Next;
            else ListOf(entry.Key) = entry.Next;
            entry.Clear();
            if (_spare.Count < MaxSpare) _spare.Push(entry);
        }
    }

    public bool HasConflict(ReadOnlySpan<LatchKey> keys)
    {
        foreach (var key in keys)
        {
            if (Contains(key.AsExclusive())) return true;
            if (key.IsExclusive && Contains(key.AsShared())) return true;
        }

        return false;
    }

    /// <summary>Adds the claims that conflict with the keys to a list. A claim may be added several times.</summary>
    public void FindConflicts(ReadOnlySpan<LatchKey> keys, List<LatchClaim> found)
    {
        foreach (var key in keys)
        {
            AddAll(key.AsExclusive(), found);
            if (key.IsExclusive) AddAll(key.AsShared(), found);
        }
    }

    private ref Entry? ListOf(LatchKey key) => ref _first[key.Value % Lists];

    private bool Contains(LatchKey key)
    {
        var entry = ListOf(key);
        while (entry is not null && entry.Key != key) entry = entry.Next;
        return entry is not null;
    }

    private void AddAll(LatchKey key, List<LatchClaim> found)
    {
        for (var entry = ListOf(key); entry is not null; entry = entry.Next)
        {
            if (entry.Key == key) found.Add(entry.Claim!);
        }
    }

    /// <summary>One latch of one claim. It is in the list that the latch selects, and in that of the claim.</summary>
    internal sealed class Entry
    {
        public LatchClaim? Claim { get; set; }

        public LatchKey Key { get; set; }

        public Entry? NextOfClaim { get; set; }

        public Entry? Next { get; set; }

        public Entry? Previous { get; set; }

        public void Clear()
        {
            Claim = null;
            NextOfClaim = null;
            Next = null;
            Previous = null;
        }
    }
}
