using System.Buffers.Binary;
using KvStore.Core.Binary;
using KvStore.Core.Identity;

namespace KvStore.Core.Leaders;

/// <summary>
/// Derives the random number of a command. It becomes part of the names of new list elements, so different requests must get
/// different numbers even from different leaders. Otherwise one element hides the other when the two lists are merged.
/// </summary>
internal static class CommandSeed
{
    /// <param name="request">The command's request.</param>
    /// <param name="counter">The number of commands that this leader has received.</param>
    public static ulong Of(RequestId request, ulong counter)
    {
        Span<byte> bytes = stackalloc byte[3 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, request.Session);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[sizeof(ulong)..], request.Sequence);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[(2 * sizeof(ulong))..], counter);
        return StableHash.Of(bytes);
    }
}
