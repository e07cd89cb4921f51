using KvStore.Storage.Format;

namespace KvStore.Storage.Memory;

/// <summary>
/// Range tombstones split into disjoint fragments, so that finding those that cover a key takes one binary search. Immutable.
/// <para>Invariants:
/// 1. Fragments are disjoint and sorted by key.
/// 2. A fragment has at least one sequence number, in descending order.</para>
/// </summary>
internal sealed class RangeTombstoneSet
{
    internal static readonly RangeTombstoneSet Empty = new([]);
    private readonly Fragment[] _fragments;

    private RangeTombstoneSet(Fragment[] fragments)
    {
        _fragments = fragments;
        for (int i = 0; i < fragments.Length; i++)
        {
            bool followsPrevious = i == 0 || ByteOrder.Instance.Compare(fragments[i - 1].End, fragments[i].Begin) <= 0;
            Invariant.Check(followsPrevious, "Fragments are disjoint and sorted by key.");
            SequenceNumber[] sequences = fragments[i].Sequences;
            Invariant.Check(sequences.Length > 0, "A fragment has a sequence number.");
            for (int older = 1; older < sequences.Length; older++)
                Invariant.Check(sequences[older] < sequences[older - 1], "The sequence numbers of a fragment descend.");
        }
    }

    internal IReadOnlyList<Fragment> Fragments => _fragments;

    internal bool IsEmpty => _fragments.Length == 0;

    internal static RangeTombstoneSet Of(IReadOnlyCollection<RangeTombstone> tombstones)
    {
        if (tombstones.Count == 0)
            return Empty;
        byte[][] cuts = [.. tombstones.SelectMany(t => new[] { t.Begin, t.End }).Order(ByteOrder.Instance)
            .Distinct(ByteOrder.Instance)];
        RangeTombstone[] byBegin = [.. tombstones.OrderBy(t => t.Begin, ByteOrder.Instance)];
        var fragments = new List<Fragment>();
        var active = new List<RangeTombstone>();
        int next = 0;
        for (int i = 0; i + 1 < cuts.Length; i++)
        {
            byte[] cut = cuts[i];
            active.RemoveAll(t => ByteOrder.Instance.Compare(t.End, cut) <= 0);
            while (next < byBegin.Length && ByteOrder.Instance.Compare(byBegin[next].Begin, cut) <= 0)
                active.Add(byBegin[next++]);
            if (active.Count > 0)
                fragments.Add(new Fragment(cut, cuts[i + 1], [.. active.Select(t => t.Sequence).Distinct().OrderDescending()]));
        }

        return new RangeTombstoneSet([.. fragments]);
    }

    /// <summary>
    /// Returns the newest tombstone that covers the key and is visible at <paramref name="snapshot"/>, or zero if there is none.
    /// </summary>
    internal SequenceNumber Covering(ReadOnlySpan<byte> userKey, SequenceNumber snapshot)
    {
        int at = Find(userKey);
        if (at < 0)
            return SequenceNumber.Zero;
        foreach (SequenceNumber sequence in _fragments[at].Sequences)
        {
            if (sequence <= snapshot)
                return sequence;
        }

        return SequenceNumber.Zero;
    }

    /// <summary>Returns the end of the fragment that covers a key, up to which the same tombstones apply.</summary>
    internal byte[] EndOfFragment(ReadOnlySpan<byte> coveredKey) => _fragments[Find(coveredKey)].End;

    private int Find(ReadOnlySpan<byte> userKey)
    {
        int low = 0, high = _fragments.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (userKey.SequenceCompareTo(_fragments[middle].Begin) < 0)
                high = middle;
            else
                low = middle + 1;
        }

        int at = low - 1;
        return at >= 0 && userKey.SequenceCompareTo(_fragments[at].End) < 0 ? at : -1;
    }

    internal readonly record struct Fragment(byte[] Begin, byte[] End, SequenceNumber[] Sequences);
}
