using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Core.Causality;

/// <summary>
/// One version of an object: a value or a tombstone, under the dot that names its write. Immutable. Two siblings with one dot
/// are the same write, whose expiry may have been changed since. Releases before 0.3.0 store an expired one as a tombstone that
/// keeps its expiry.
/// </summary>
internal sealed class Sibling
{
    /// <summary>As <see cref="TouchedAt"/>, it marks an expiry that loses to every concurrent one.</summary>
    internal static readonly HybridTimestamp ProvisionalExpiry = new(1);

    private RareFields? _rare;

    /// <summary>A tombstone's value must be empty.</summary>
    internal Sibling(Dot dot, ReadOnlyMemory<byte> value, bool isTombstone)
    {
        Invariant.Check(dot.Counter > 0);
        Dot = dot;
        Value = value;
        if (isTombstone) Rare.IsTombstone = true;
    }

    private Sibling(Sibling source)
        : this(source, source.Value)
    {
    }

    private Sibling(Sibling source, ReadOnlyMemory<byte> value)
        : this(source.Dot, value, source.IsTombstone)
    {
        Request = source.Request;
        Timestamp = source.Timestamp;
        ExpiresAt = source.ExpiresAt;
        TouchedAt = source.TouchedAt;
        Part = source.Part;
    }

    /// <summary>The write that made it.</summary>
    public Dot Dot { get; }

    /// <summary>The bytes; empty in a tombstone.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>Whether it records a delete.</summary>
    public bool IsTombstone => _rare is { IsTombstone: true };

    /// <summary>The client operation that made it: two dots with one id are shown as one sibling.</summary>
    public RequestId Request { get; init; }

    /// <summary>
    /// The time of the write. It picks the winner in an <c>lww</c> bucket. In other buckets it only selects the latest sibling
    /// for protocols that can return just one.
    /// </summary>
    public HybridTimestamp Timestamp { get; init; }

    /// <summary>The expiry, in milliseconds since 1970 (UTC); 0 for never.</summary>
    public long ExpiresAt
    {
        get => _rare?.ExpiresAt ?? 0;
        init => (value == 0 ? _rare : Rare)?.ExpiresAt = value;
    }

    /// <summary>The type of the object that it is the head of. Only the head of a string has a value.</summary>
    public ObjectType Type => Part?.Type ?? ObjectType.Bytes;

    /// <summary>Whether it is one incarnation's counter total instead of a head. Totals are never shown to readers.</summary>
    public bool IsTotal => Part is { IsTotal: true };

    /// <summary>The sum of a total's increments.</summary>
    public Int128 Added => IsTotal ? Part!.Tallies[0].Sum : 0;

    /// <summary>Null in a plain string or delete.</summary>
    internal ObjectPart? Part
    {
        get => _rare?.Part;
        init => (value is null ? _rare : Rare)?.Part = value;
    }

    /// <summary>
    /// The time from which readers no longer see it; 0 for never. For a hash it precedes the expiry if all fields expire earlier.
    /// </summary>
    internal long EndsAt => ExpiryTimes.Earlier(ExpiresAt, FieldsEndAt);

    /// <summary>Derived from the cells, and set only in the head that <see cref="ObjectView"/> shows.</summary>
    private long FieldsEndAt
    {
        get => _rare?.FieldsEndAt ?? 0;
        init => (value == 0 ? _rare : Rare)?.FieldsEndAt = value;
    }

    /// <summary>The time at which its type was chosen, and its expiry unless it has been touched.</summary>
    internal HybridTimestamp DecidedAt => Type == ObjectType.Bytes ? Timestamp : Part!.DecidedAt;

    /// <summary>The time of its latest <see cref="Touches">touch</see>, if any.</summary>
    internal HybridTimestamp TouchedAt
    {
        get => _rare?.TouchedAt ?? default;
        init => (value == default ? _rare : Rare)?.TouchedAt = value;
    }

    /// <summary>The time that orders its expiry among concurrent ones. An increment chooses no expiry.</summary>
    internal HybridTimestamp ExpirySetAt =>
        IsTotal || TouchedAt > DecidedAt || TouchedAt == ProvisionalExpiry ? TouchedAt : DecidedAt;

    private RareFields Rare => _rare ??= new RareFields();

    /// <summary>A version with a value.</summary>
    public static Sibling OfValue(Dot dot, ReadOnlyMemory<byte> value) => new(dot, value, isTombstone: false);

    /// <summary>A version that records a delete.</summary>
    public static Sibling Tombstone(Dot dot) => new(dot, default, isTombstone: true);

    /// <summary>
    /// Whether it is a tombstone or has expired. The expiry is replicated with the version, and an expired version keeps its dot,
    /// so replicas stay equal even if they notice the expiry at different times.
    /// </summary>
    public bool IsDeadAt(long wallMilliseconds)
    {
        if (IsTombstone) return true;
        var end = EndsAt;
        return end != 0 && end <= wallMilliseconds;
    }

    /// <summary>Returns the same version with this metadata.</summary>
    public Sibling With(RequestId request, HybridTimestamp timestamp, long expiresAt) =>
        new(this) { Request = request, Timestamp = timestamp, ExpiresAt = expiresAt };

    internal Sibling With(ObjectPart? part) => ReferenceEquals(part, Part) ? this : new(this) { Part = part };

    internal Sibling WithFieldsEndingAt(long time) => time == 0 ? this : new(this) { FieldsEndAt = time };

    internal Sibling WithExpiry(long expiresAt, HybridTimestamp touchedAt) =>
        new(this) { ExpiresAt = expiresAt, TouchedAt = touchedAt };

    internal Sibling WithoutRequest() => Request.IsNone ? this : new(this) { Request = default };

    internal Sibling WithValue(ReadOnlyMemory<byte> value) => new(this, value);

    internal Sibling WithoutValue() => Value.IsEmpty ? this : OfValue(Dot, default).With(Request, Timestamp, ExpiresAt);

    /// <summary>Merges two copies of one version: the later touch wins, and a removed request id stays removed.</summary>
    internal Sibling Join(Sibling copy)
    {
        var later = (copy.TouchedAt, copy.ExpiresAt).CompareTo((TouchedAt, ExpiresAt)) > 0 ? copy : this;
        return Request == copy.Request ? later : later.WithoutRequest();
    }

    /// <summary>Returns the same version as a tombstone, without its value.</summary>
    public Sibling AsTombstone() =>
        IsTombstone ? this : Tombstone(Dot).With(Request, Timestamp, ExpiresAt);

    public override string ToString() =>
        $"{Dot}="
        + (IsTombstone ? "tombstone" : IsTotal ? $"total {Added}" : Type == ObjectType.Bytes ? $"{Value.Length} B" : Type.Name());

    /// <summary>What a string without an expiry does not need. Never shared, and changed only by initializers.</summary>
    private sealed class RareFields
    {
        public bool IsTombstone { get; set; }

        public long ExpiresAt { get; set; }

        public long FieldsEndAt { get; set; }

        public HybridTimestamp TouchedAt { get; set; }

        public ObjectPart? Part { get; set; }
    }
}
