using KvStore.Core.Calls;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Copies;

/// <summary>A transaction on keys of one partition, with the key by which it is routed.</summary>
internal readonly record struct CopyPart(ReadOnlyMemory<byte> Key, Invocation Commands)
{
    /// <summary>The number of keys that it reserves or checks.</summary>
    public int KeyCount { get; init; }

    /// <summary>Returns a part that names colocated keys, and changes none.</summary>
    public static CopyPart Holding(ReadOnlyMemory<byte>[] keys) =>
        new(keys[0], Transaction.Of([], [new Invocation("EXISTS", [.. keys])])) { KeyCount = keys.Length };

    /// <summary>Divides parts into pieces of a limited number of keys, because their leaders need memory for each key.</summary>
    public static IEnumerable<List<CopyPart>> InPieces(List<CopyPart> parts)
    {
        List<CopyPart> piece = [];
        var keys = 0;
        foreach (var part in parts)
        {
            if (piece.Count > 0 && keys + part.KeyCount > BatchLimits.MaxKeys)
            {
                yield return piece;
                piece = [];
                keys = 0;
            }
            piece.Add(part);
            keys += part.KeyCount;
        }
        if (piece.Count > 0) yield return piece;
    }
}
