namespace KvStore.Core.SizeLimits;

/// <summary>A <see cref="UseRecord"/> in which a key's coldness is the number of uses of all keys since its last one.</summary>
internal sealed class RecentUse(int slots) : UseRecord(slots)
{
    private readonly uint[] _stamps = new uint[slots];
    private uint _now;

    public override void Touch(ulong hash)
    {
        var (first, second) = SlotsOf(hash);
        _stamps[first] = _stamps[second] = unchecked(++_now);
    }

    /// <summary>A race can set the time back a little, so a stamp just ahead of it is new.</summary>
    protected override uint ColdnessAt(int slot)
    {
        var stamp = _stamps[slot];
        var age = unchecked(_now - stamp);
        return stamp == 0 ? uint.MaxValue : age > uint.MaxValue - ushort.MaxValue ? 0 : age;
    }
}
