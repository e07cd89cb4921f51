using System.Runtime.InteropServices;

namespace KvStore.Core.Latches;

/// <summary>
/// Finds claims by their latches. A latch has one list for each mode, so that a reader does not pay for the other readers. Not
/// thread-safe.
/// </summary>
internal sealed class LatchIndex
{
    /// <summary>Every pipelined command needs an entry at every node, so this many are kept for reuse.</summary>
    private const int MaxSpare = 4096;

    private readonly Dictionary<uint, Entry> _first = [];
    private readonly Stack<Entry> _spare = new();

    public void Add(LatchClaim claim, ReadOnlySpan<LatchKey> keys)
    {
        foreach (var key in keys)
        {
            ref var first = ref CollectionsMarshal.GetValueRefOrAddDefault(_first, key.Value, out _);
            if (first?.Claim == claim) continue;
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
            else if (entry.Next is not null) _first[entry.Key.Value] = entry.Next;
            else _first.Remove(entry.Key.Value);
            entry.Clear();
            if (_spare.Count < MaxSpare) _spare.Push(entry);
        }
    }

    public bool HasConflict(ReadOnlySpan<LatchKey> keys)
    {
        foreach (var key in keys)
        {
            if (_first.ContainsKey(key.AsExclusive().Value)) return true;
            if (key.IsExclusive && _first.ContainsKey(key.AsShared().Value)) return true;
        }

        return false;
    }

    /// <summary>Adds the claims that conflict with the keys to a list. A claim may be added several times.</summary>
    public void FindConflicts(ReadOnlySpan<LatchKey> keys, List<LatchClaim> found)
    {
        if (_first.Count == 0) return;
        foreach (var key in keys)
        {
            AddAll(key.AsExclusive(), found);
            if (key.IsExclusive) AddAll(key.AsShared(), found);
        }
    }

    private void AddAll(LatchKey key, List<LatchClaim> found)
    {
        for (var entry = _first.GetValueOrDefault(key.Value); entry is not null; entry = entry.Next) found.Add(entry.Claim!);
    }

    /// <summary>One latch of one claim. It is in the list of the latch, and in that of the claim.</summary>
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
