using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Causality;

/// <summary>
/// One version of an object: a value or a tombstone, under the dot that names its write. Immutable. Two siblings with one dot
/// are the same write. Releases before 0.3.0 store an expired one as a tombstone that keeps its expiry.
/// </summary>
public sealed class Sibling
{
    private Sibling(Dot dot, ReadOnlyMemory<byte> value, bool isTombstone)
    {
        Invariant.Check(dot.Counter > 0);
        (Dot, Value, IsTombstone) = (dot, value, isTombstone);
    }

    /// <summary>The write that made it.</summary>
    public Dot Dot { get; }

    /// <summary>The bytes; empty in a tombstone.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>Whether it says "deleted".</summary>
    public bool IsTombstone { get; }

    /// <summary>The client operation that made it: two dots with one id are shown as one sibling.</summary>
    public RequestId Request { get; init; }

    /// <summary>
    /// When it was made. Decides in an <c>lww</c> bucket; elsewhere it only says which sibling is the latest, to doors that can show but one.
    /// </summary>
    public HybridTimestamp Timestamp { get; init; }

    /// <summary>When it stops being shown, in milliseconds since 1970 (UTC); 0 for never.</summary>
    public long ExpiresAt { get; init; }

    /// <summary>What it is the head of. Only that of a string has a value.</summary>
    public ObjectType Type => Part?.Type ?? ObjectType.Bytes;

    /// <summary>Whether it is no head, but what one incarnation has added to a counter. Readers are never shown one.</summary>
    public bool IsTotal => Part is { IsTotal: true };

    /// <summary>What a total has added.</summary>
    public Int128 Added => IsTotal ? Part!.Tallies[0].Sum : 0;

    /// <summary>Null in a plain string or delete.</summary>
    internal ObjectPart? Part { get; private init; }

    /// <summary>When its type and expiry were chosen.</summary>
    internal HybridTimestamp DecidedAt => Type == ObjectType.Bytes ? Timestamp : Part!.DecidedAt;

    /// <summary>A version with a value.</summary>
    public static Sibling OfValue(Dot dot, ReadOnlyMemory<byte> value) => new(dot, value, isTombstone: false);

    /// <summary>A version that says "deleted".</summary>
    public static Sibling Tombstone(Dot dot) => new(dot, default, isTombstone: true);

    /// <summary>
    /// Whether nobody is shown it any more: a tombstone, or past its expiry. Expiry travels with the version and is judged
    /// alike everywhere, and what is expired keeps its dot, so that replicas which notice at different times stay equal.
    /// </summary>
    public bool IsDeadAt(long wallMilliseconds) => IsTombstone || (ExpiresAt != 0 && ExpiresAt <= wallMilliseconds);

    /// <summary>The same version with these particulars.</summary>
    public Sibling With(RequestId request, HybridTimestamp timestamp, long expiresAt) =>
        new(Dot, Value, IsTombstone) { Request = request, Timestamp = timestamp, ExpiresAt = expiresAt, Part = Part };

    internal Sibling With(ObjectPart? part) => new(Dot, Value, IsTombstone) { Request = Request, Timestamp = Timestamp, ExpiresAt = ExpiresAt, Part = part };

    /// <summary>The same version without the bytes that nobody is shown any more.</summary>
    public Sibling AsTombstone() =>
        IsTombstone ? this : Tombstone(Dot).With(Request, Timestamp, ExpiresAt);

    public override string ToString() =>
        $"{Dot}=" + (IsTombstone ? "tombstone" : IsTotal ? $"total {Added}" : Type == ObjectType.Bytes ? $"{Value.Length} B" : Type.Name());
}
