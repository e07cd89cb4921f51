using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Wire;

/// <summary>Reads one element of a list.</summary>
internal delegate T ItemDecoder<out T>(ref WireReader reader);

/// <summary>
/// Reads the output of <see cref="WireWriter"/>. Every length is checked against the remaining input before it is used. Keys,
/// values and states share their bytes with the source.
/// </summary>
internal ref struct WireReader(ReadOnlyMemory<byte> source)
{
    /// <summary>The last name that this thread has decoded. Consecutive messages usually have the same bucket.</summary>
    [ThreadStatic]
    private static BucketName _lastBucket;

    private readonly ReadOnlyMemory<byte> _source = source;
    private ReadOnlySpan<byte> _rest = source.Span;

    /// <summary>Whether more fields follow. An earlier release may have omitted trailing fields.</summary>
    public readonly bool HasMore => !_rest.IsEmpty;

    /// <summary>Skips the trailing fields that a later release has added.</summary>
    /// <exception cref="WireFormatException">The remaining bytes exceed the limit for such fields.</exception>
    public readonly void PassOverLaterFields()
    {
        if (_rest.Length > WireLimits.MaxLaterFields)
            throw TooLong(_rest.Length);

        static WireFormatException TooLong(int bytes) =>
            new($"{bytes} bytes follow that this release does not know, more than {WireLimits.MaxLaterFields}");
    }

    /// <summary>Checks the end of a format that allows no trailing fields.</summary>
    /// <exception cref="WireFormatException">Bytes remain.</exception>
    public readonly void End()
    {
        if (!_rest.IsEmpty)
            throw new WireFormatException($"{_rest.Length} bytes are left over");
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public byte Byte()
    {
        if (_rest.IsEmpty)
            throw CutShort();
        var value = _rest[0];
        _rest = _rest[1..];
        return value;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Flag() => Byte() switch
    {
        0 => false,
        1 => true,
        var other => throw Invalid(other, "boolean"),
    };

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong Number(ulong max = ulong.MaxValue)
    {
        if (_rest is not [var value, ..] || value >= 0x80 || value > max)
            return LongNumber(max);
        _rest = _rest[1..];
        return value;
    }

    public int Count(int max) => (int)Number((ulong)max);

    /// <summary>Reads an enumeration value in the range <paramref name="first"/> to <paramref name="last"/>.</summary>
    public byte Choice(byte last, byte first = 0)
    {
        var value = Byte();
        return value >= first && value <= last ? value : throw OutOfRange(value, first, last);
    }

    /// <summary>Reads a one-byte enumeration value.</summary>
    public TEnum Choice<TEnum>()
        where TEnum : struct, Enum
    {
        var number = Byte();
        return Choices<TEnum>.ByNumber[number] ?? throw Invalid(number, typeof(TEnum).Name);
    }

    public ReadOnlyMemory<byte> Bytes(int max)
    {
        var length = Take(Count(max)).Length;
        return _source.Slice(_source.Length - _rest.Length - length, length);
    }

    public byte[] CopyOfBytes(int max) => Take(Count(max)).ToArray();

    /// <summary>Copies the next length-prefixed fields into one array, and returns a reader of the copy.</summary>
    public WireReader CopyOfFields(int count)
    {
        var start = _rest;
        for (var i = 0; i < count; i++)
            Take(Count(WireLimits.MaxState));
        return new WireReader(start[..^_rest.Length].ToArray());
    }

    public string Text(int max = WireLimits.MaxText)
    {
        var bytes = Bytes(max).Span;
        return Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : throw new WireFormatException("a string is not valid UTF-8");
    }

    /// <summary>
    /// Reads an element count, and checks that so many elements of at least <paramref name="itemSize"/> bytes fit in the
    /// remaining input.
    /// </summary>
    public int Items(int max, int itemSize)
    {
        var count = Count(max);
        return (long)count * itemSize <= _rest.Length ? count : throw CutShort();
    }

    /// <summary>
    /// Reads a list of at most <paramref name="max"/> elements of at least <paramref name="itemSize"/> bytes each.
    /// </summary>
    public ImmutableArray<T> List<T>(int max, int itemSize, ItemDecoder<T> read)
    {
        var count = Items(max, itemSize);
        if (count == 0)
            return [];
        var items = new T[count];
        for (var i = 0; i < count; i++)
            items[i] = read(ref this);
        return ImmutableCollectionsMarshal.AsImmutableArray(items);
    }

    /// <summary>Reads a length-prefixed value, which may have unknown trailing fields even in the middle of a message.</summary>
    public T Enclosed<T>(ItemDecoder<T> read)
    {
        var inner = new WireReader(Bytes(WireLimits.MaxMessage));
        var value = read(ref inner);
        inner.PassOverLaterFields();
        return value;
    }

    public NodeId Node() => NodeId.Read(Take(NodeId.Size));

    public NodeId? NodeOrNone() => Node() is { IsNone: false } value ? value : null;

    public ClusterId Cluster()
    {
        var value = Node();
        return new ClusterId(value.High, value.Low);
    }

    public RingEpoch Epoch() => new((uint)Number(uint.MaxValue), Number());

    public PartitionId Partition() => new((int)Number(PartitionId.MaxCount - 1));

    public RequestId Request() => new(Number(), Number());

    public BucketKey Key() => new(Bucket(), KeyOf(Bytes(Core.Identity.Key.MaxLength)));

    /// <summary>Reads a key whose bucket is encoded elsewhere.</summary>
    public Key BareKey() => KeyOf(Bytes(Core.Identity.Key.MaxLength));

    public BucketName Bucket()
    {
        var bytes = Take(Count(BucketName.MaxLength));
        if (bytes.SequenceEqual("default"u8))
            return BucketName.Default;
        if (Ascii.Equals(bytes, _lastBucket.Value))
            return _lastBucket;
        return _lastBucket = BucketName.TryCreate(Encoding.Latin1.GetString(bytes), out var name, out var wrong)
            ? name
            : throw new WireFormatException(wrong);
    }

    public BucketKey? KeyOrNone() => Flag() ? Key() : null;

    public TimeSpan Budget() =>
        TimeSpan.FromTicks(
            (long)Number((ulong)(WireLimits.MaxBudget.Ticks / TimeSpan.TicksPerMicrosecond)) * TimeSpan.TicksPerMicrosecond);

    public SiblingSet State() => SiblingSetCodec.TryRead(Bytes(WireLimits.MaxState), out var set)
        ? set
        : throw new WireFormatException("the state of a key is damaged");

    public VersionVector Vector() =>
        ClockCodec.TryReadVector(ref _rest, out var vector) ? vector : throw new WireFormatException("a clock is damaged");

    public Incarnation Incarnation() => new(Node(), Number());

    public Dot Dot() => ClockCodec.TryReadDot(ref _rest, out var dot) ? dot : throw CutShort();

    public OperationTally Tally() => new(Count(1024), Count(1024), Count(1024), Count(1024), Count(1024));

    internal static WireFormatException CutShort() => new("the message is cut short");

    private static Key KeyOf(ReadOnlyMemory<byte> bytes) => Core.Identity.Key.TryCreate(bytes, out var key, out var wrong)
        ? key
        : throw new WireFormatException(wrong);

    // Formatting a message in place would make every call of a reading method set up the formatter's stack space.
    private static WireFormatException Invalid(byte value, string type) => new($"{value} is not a valid {type}");

    private static WireFormatException OutOfRange(ulong value, ulong first, ulong last) =>
        new($"{value} is outside the range {first} to {last}");

    private ulong LongNumber(ulong max)
    {
        if (!ClockCodec.TryReadVarint(ref _rest, out var value))
            throw CutShort();
        return value <= max ? value : throw OutOfRange(value, 0, max);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReadOnlySpan<byte> Take(int length)
    {
        if (length > _rest.Length)
            throw CutShort();
        var taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }

    private static class Choices<TEnum>
        where TEnum : struct, Enum
    {
        public static readonly TEnum?[] ByNumber = Make();

        private static TEnum?[] Make()
        {
            var byNumber = new TEnum?[256];
            foreach (var value in Enum.GetValues<TEnum>())
                byNumber[Convert.ToInt32(value, System.Globalization.CultureInfo.InvariantCulture)] = value;
            return byNumber;
        }
    }
}
