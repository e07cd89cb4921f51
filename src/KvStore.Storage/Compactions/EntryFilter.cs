using KvStore.Storage.Format;
using KvStore.Storage.Memory;

namespace KvStore.Storage.Compactions;

/// <summary>
/// Decides which entries of a sorted stream to keep. An entry is dropped when no read can see it, in any of these cases:
/// 1. Every snapshot that would see it sees a newer entry of the same key, unless it is the base of that patch.
/// 2. Every snapshot that would see it sees a newer range tombstone that covers it.
/// 3. It is a tombstone that every snapshot sees, and no deeper table holds the key.
/// </summary>
internal sealed class EntryFilter
{
    private readonly SequenceNumber[] _snapshots;
    private readonly RangeTombstoneSet _ranges;
    private readonly DeeperTables? _deeper;
    private byte[] _userKey = new byte[64];
    private int _length = -1;
    private SequenceNumber _stripe;
    private bool _needsBase;

    /// <param name="snapshots">The snapshots' sequence numbers, ascending. The last is the newest visible number.</param>
    /// <param name="ranges">All range tombstones of the stream.</param>
    /// <param name="deeper">The tables below the output; null keeps all tombstones.</param>
    internal EntryFilter(SequenceNumber[] snapshots, RangeTombstoneSet ranges, DeeperTables? deeper)
    {
        _snapshots = snapshots;
        _ranges = ranges;
        _deeper = deeper;
    }

    internal bool Keep(ReadOnlySpan<byte> internalKey)
    {
        ReadOnlySpan<byte> userKey = InternalKey.UserKey(internalKey);
        SequenceNumber sequence = InternalKey.Sequence(internalKey);
        SequenceNumber stripe = StripeOf(sequence);
        ValueKind kind = InternalKey.Kind(internalKey);
        if (_length == userKey.Length && userKey.SequenceEqual(_userKey.AsSpan(0, _length)))
        {
            bool isBase = _needsBase && kind != ValueKind.Patch;
            if (stripe == _stripe && !isBase)
                return false;
        }
        else
            Remember(userKey);

        _stripe = stripe;
        _needsBase = kind == ValueKind.Patch;
        if (!_ranges.IsEmpty && _ranges.Covering(userKey, stripe) > sequence)
            return false;
        return kind != ValueKind.Delete || _deeper is null || sequence > _snapshots[0] || _deeper.MayHold(userKey);
    }

    /// <summary>The range tombstones that must be kept, cut into disjoint pieces, in order.</summary>
    internal List<RangeTombstone> KeptRanges()
    {
        var kept = new List<RangeTombstone>();
        foreach (RangeTombstoneSet.Fragment fragment in _ranges.Fragments)
        {
            SequenceNumber? stripe = null;
            foreach (SequenceNumber sequence in fragment.Sequences)
            {
                SequenceNumber here = StripeOf(sequence);
                if (stripe == here)
                    continue;
                stripe = here;
                if (_deeper is null || sequence > _snapshots[0] || _deeper.MayHold(fragment.Begin, fragment.End))
                    kept.Add(new RangeTombstone(fragment.Begin, fragment.End, sequence));
            }
        }

        return kept;
    }

    /// <summary>
    /// Returns the oldest snapshot that sees a sequence number. No reader can distinguish numbers with the same result.
    /// </summary>
    private SequenceNumber StripeOf(SequenceNumber sequence)
    {
        foreach (SequenceNumber snapshot in _snapshots)
        {
            if (sequence <= snapshot)
                return snapshot;
        }

        return SequenceNumber.Max;
    }

    private void Remember(ReadOnlySpan<byte> userKey)
    {
        if (userKey.Length > _userKey.Length)
            _userKey = new byte[userKey.Length * 2];
        userKey.CopyTo(_userKey);
        _length = userKey.Length;
    }
}
