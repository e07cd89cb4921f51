using System.Buffers.Binary;
using System.Text;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Binary;

/// <summary>
/// Reads the output of a <see cref="FieldWriter"/>. After the first error, <c>IsValid</c> is false and reads return zeros.
/// </summary>
internal ref struct FieldReader(ReadOnlyMemory<byte> source)
{
    private ReadOnlySpan<byte> _rest = source.Span;

    public bool IsValid { get; private set; } = true;

    /// <summary>Whether all input was consumed without an error.</summary>
    public readonly bool IsDone => IsValid && _rest.IsEmpty;

    public bool Require(bool condition) => IsValid &= condition;

    public ulong Number() => Require(ClockCodec.TryReadVarint(ref _rest, out var value)) ? value : 0;

    public long Count(long max = 1L << 48) => Number() is var value && Require(value <= (ulong)max) ? (long)value : 0;

    /// <summary>Reads a count of items that each take at least one byte.</summary>
    public int Items() => Count() is var count && Require(count <= _rest.Length) ? (int)count : 0;

    public bool Flag() => Count(1) == 1;

    /// <summary>Reads a time in milliseconds since 1970 (UTC).</summary>
    public long Time() => Count(long.MaxValue);

    public RingEpoch Epoch() => new((uint)Count(uint.MaxValue), Number());

    public PartitionId Partition() => new((int)Count(PartitionId.MaxCount - 1));

    public BucketName Bucket() =>
        Require(BucketName.TryCreate(Encoding.ASCII.GetString(Bytes().Span), out var name, out _)) ? name : default;

    public Key Key() => Require(Identity.Key.TryCreate(Bytes(), out var key, out _)) ? key : default;

    public Key[] Keys()
    {
        var keys = new Key[Items()];
        for (var i = 0; i < keys.Length; i++) keys[i] = Key();
        return keys;
    }

    public long Signed()
    {
        var value = Number();
        return (long)(value >> 1) ^ -(long)(value & 1);
    }

    public ulong Hash() =>
        Require(_rest.Length >= sizeof(ulong)) ? BinaryPrimitives.ReadUInt64LittleEndian(Take(sizeof(ulong)).Span) : 0;

    public NodeId Node() => Require(_rest.Length >= NodeId.Size) ? NodeId.Read(Take(NodeId.Size).Span) : NodeId.None;

    public Dot Dot() => Require(ClockCodec.TryReadDot(ref _rest, out var dot)) ? dot : default;

    public VersionVector Clock() => Require(ClockCodec.TryReadVector(ref _rest, out var clock)) ? clock! : VersionVector.Empty;

    /// <summary>Reads a byte string, which shares the source's memory.</summary>
    public ReadOnlyMemory<byte> Bytes() => Take(Items());

    private ReadOnlyMemory<byte> Take(int bytes)
    {
        var taken = source.Slice(source.Length - _rest.Length, bytes);
        _rest = _rest[bytes..];
        return taken;
    }
}
