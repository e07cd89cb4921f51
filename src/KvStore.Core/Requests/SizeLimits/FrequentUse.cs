using KvStore.Core.Identity;

namespace KvStore.Core.SizeLimits;

/// <summary>
/// A <see cref="UseRecord"/> that counts uses. All counts halve after each period, so that a key that was hot long ago gives way.
/// A slot has the period of its last use above its count, and is halved when it is read.
/// </summary>
internal sealed class FrequentUse(int slots) : UseRecord(slots)
{
    /// <summary>As in Redis's OBJECT FREQ.</summary>
    private const int MaxCount = byte.MaxValue;

    private const int CountBits = 8, PeriodMask = (1 << 24) - 1;

    /// <summary>The length of a period. A longer one would fill the slots with the counts of evicted keys.</summary>
    private const long UsesPerSlot = 4;

    private readonly uint[] _entries = new uint[slots];
    private long _uses;

    private int Period => (int)(_uses / (UsesPerSlot * Slots) & PeriodMask);

    public int CountOf(Key key) => (int)(uint.MaxValue - ColdnessOf(key));

    /// <summary>Raises only the slots that the new count exceeds, which keeps the effect of collisions small.</summary>
    public override void Touch(ulong hash)
    {
        _uses++;
        var (first, second) = SlotsOf(hash);
        var count = Math.Min(MaxCount, 1 + Math.Min(CountAt(first), CountAt(second)));
        var entry = ((uint)Period << CountBits) | (uint)count;
        if (CountAt(first) <= count) _entries[first] = entry;
        if (CountAt(second) <= count) _entries[second] = entry;
    }

    protected override uint ColdnessAt(int slot) => uint.MaxValue - (uint)CountAt(slot);

    private int CountAt(int slot)
    {
        var entry = _entries[slot];
        var periods = (Period - (int)(entry >> CountBits)) & PeriodMask;
        return periods >= CountBits ? 0 : (int)(entry & MaxCount) >> periods;
    }
}
