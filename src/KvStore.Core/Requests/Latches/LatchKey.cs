using System.Runtime.InteropServices;
using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Core.Latches;

/// <summary>
/// Names a latch and the mode in which it is wanted. Keys with one hash tag have one latch, because a script may use any of them.
/// The name is a hash, which all nodes compute alike. A collision only causes extra waiting.
/// </summary>
/// <param name="Value">The hash, whose lowest bit is set for an exclusive latch.</param>
internal readonly record struct LatchKey(uint Value)
{
    public bool IsExclusive => (Value & 1) != 0;

    public LatchKey AsExclusive() => new(Value | 1);

    public LatchKey AsShared() => new(Value & ~1u);

    public static LatchKey Of(BucketName bucket, ReadOnlySpan<byte> key, bool isExclusive)
    {
        var latch = new LatchKey((uint)StableHash.Of(HashSlot.TagOf(key), SeedOf(bucket)));
        return isExclusive ? latch.AsExclusive() : latch.AsShared();
    }

    /// <summary>Every run in a bucket shares this latch. A command that may change any key takes it exclusively.</summary>
    public static LatchKey OfRuns(BucketName bucket) => new LatchKey((uint)SeedOf(bucket)).AsShared();

    /// <summary>Every run that writes shares this latch. A command that may read any key takes it exclusively.</summary>
    public static LatchKey OfWritingRuns(BucketName bucket) => new LatchKey((uint)(SeedOf(bucket) >> 32)).AsShared();

    private static ulong SeedOf(BucketName bucket) => StableHash.Xxh3(MemoryMarshal.AsBytes(bucket.Value.AsSpan()));
}
