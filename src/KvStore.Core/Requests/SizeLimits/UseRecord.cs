using System.Numerics;
using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.SizeLimits;

/// <summary>
/// How cold the keys of a bucket are on this node, in fixed memory. A use marks two slots, and the colder of them counts, so a
/// collision can only make a key look hotter.
/// <para>Any thread may use it without a lock: a lost update only changes which key is evicted.</para>
/// </summary>
/// <param name="slots">A result of <see cref="SlotsFor"/>.</param>
internal abstract class UseRecord(int slots)
{
    private const int MinSlots = 4096, MaxSlots = 1 << 26, DataBytesPerSlot = 64;

    public UnseenReads Unseen { get; } = new();

    public int Slots => slots;

    /// <summary>Returns the size for a bucket's limit that fits the given memory.</summary>
    public static int SlotsFor(long maxBytes, long memoryBytes) => 1 << BitOperations.Log2(
        (ulong)Math.Clamp(Math.Min(maxBytes / DataBytesPerSlot, memoryBytes / sizeof(uint)), MinSlots, MaxSlots));

    public static ulong HashOf(Key key) => StableHash.Of(key.Span);

    public void Touch(Key key) => Touch(HashOf(key));

    public void Touch(ReadOnlySpan<ulong> hashes)
    {
        foreach (var hash in hashes) Touch(hash);
    }

    public abstract void Touch(ulong hash);

    /// <summary>Returns a rank for eviction, which is the maximum if the key has had no use.</summary>
    public uint ColdnessOf(Key key)
    {
        var (first, second) = SlotsOf(HashOf(key));
        return Math.Max(ColdnessAt(first), ColdnessAt(second));
    }

    /// <summary>Estimates the coldness below which there are this many keys.</summary>
    public uint ColdnessOfHottest(long keys)
    {
        var rank = (int)(MinSlots * Math.Min(0.5, 1 - Math.Exp(-2.0 * keys / Slots)));
        return rank == 0 ? 0 : Enumerable.Range(0, MinSlots).Select(ColdnessAt).Order().ElementAt(rank - 1);
    }

    protected abstract uint ColdnessAt(int slot);

    /// <summary>The slots are neighbors, so that a use usually costs one miss in the processor's cache.</summary>
    protected (int, int) SlotsOf(ulong hash)
    {
        var first = (int)(hash & (ulong)(Slots - 1));
        return (first, first ^ (int)(1 + ((hash >> 32) % 7)));
    }
}
