using KvStore.Core.Objects;
using KvStore.Redis.Commands.Numbers;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>
/// Decodes one value of a DUMP payload or an RDB file. Members are decoded as they are enumerated, so an object need not
/// fit in memory.
/// <para>One owner; not thread-safe.</para>
/// </summary>
internal sealed class RdbValue
{
    /// <summary>
    /// Valkey numbers its formats from here on. Neither server changes what a type number means, so the version matters
    /// for nothing else.
    /// </summary>
    internal const int FirstValkeyVersion = 80;

    private const byte KeyMetadata = 243;

    private readonly PayloadReader _reader;
    private readonly IEnumerator<Member> _members;
    private string? _refusal;

    internal RdbValue(PayloadReader reader, RdbType type)
    {
        _reader = reader;
        reader.OmittedBytes = 0;
        reader.IsValueInvalid = false;
        if (type == RdbType.String) Bytes = reader.Text();
        (Type, var members) = Decode(type);
        _members = members.GetEnumerator();
    }

    public ObjectType Type { get; }

    /// <summary>The value of a string.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>The members that were not yet read, in the stored order. Elements of a list have no names.</summary>
    /// <exception cref="RdbFormatException">They are damaged.</exception>
    public IEnumerable<Member> Members
    {
        get
        {
            while (_members.MoveNext())
            {
                if (!_reader.IsValueInvalid) yield return _members.Current;
            }
        }
    }

    /// <summary>
    /// The reason that the value cannot be stored, or null. Valid after all <see cref="Members"/> have been read, until the next
    /// value is read.
    /// </summary>
    public string? Refusal => _refusal ?? _reader switch
    {
        { OmittedBytes: > 0 and var bytes } =>
            $"The value has a string of {bytes} bytes, and at most {PayloadReader.MaxStringBytes} are read. Split it.",
        { IsValueInvalid: true } => $"The {Type.Name()} is damaged or inconsistent. Copy its content with ordinary commands.",
        _ => null,
    };

    /// <summary>False for an unknown type, whose end cannot be found.</summary>
    internal bool IsSkippable { get; private set; } = true;

    /// <summary>Returns the type that begins with this byte. Metadata that Redis modules attach to the key is skipped.</summary>
    internal static RdbType ReadType(PayloadReader reader, byte first, int version)
    {
        if (version >= FirstValkeyVersion) return first > (byte)RdbType.Stream3 ? RdbType.Valkey + first : (RdbType)first;
        if (first != KeyMetadata) return (RdbType)first;
        UnsupportedValues.SkipKeyMetadata(reader);
        return (RdbType)reader.Byte();
    }

    internal void SkipRest()
    {
        while (_members.MoveNext()) continue;
    }

    private static IEnumerable<Member> Elements(IEnumerable<ReadOnlyMemory<byte>> texts) =>
        texts.Select(text => new Member(default, text));

    private static IEnumerable<Member> Names(IEnumerable<ReadOnlyMemory<byte>> texts) =>
        texts.Select(text => new Member(text, default));

    private IEnumerable<Member> Pairs(IEnumerable<ReadOnlyMemory<byte>> texts) =>
        texts.Chunk(2).Select(pair => pair is [var name, var value] ? new Member(name, value) : Invalid());

    private IEnumerable<Member> Scored(IEnumerable<ReadOnlyMemory<byte>> texts) =>
        Pairs(texts).Select(pair => Scored(pair.Name, DoubleText.Read(pair.Value.Span)));

    private Member Scored(ReadOnlyMemory<byte> name, double? score) =>
        score is { } number && !double.IsNaN(number) ? new Member(name, Score.Write(number)) : Invalid();

    private Member Invalid()
    {
        _reader.IsValueInvalid = true;
        return default;
    }

    private (ObjectType Type, IEnumerable<Member> Members) Decode(RdbType type) => type switch
    {
        RdbType.String => (ObjectType.Bytes, []),
        RdbType.List => (ObjectType.List, Elements(Counted(_reader.Text))),
        RdbType.ListZipList => (ObjectType.List, Elements(Packed(PackedEncodings.ZipList))),
        RdbType.ListOfZipLists =>
            (ObjectType.List, Elements(Counted(() => Packed(PackedEncodings.ZipList)).SelectMany(node => node))),
        RdbType.ListOfListPacks => (ObjectType.List, Elements(Counted(ListNode).SelectMany(node => node))),
        RdbType.Set => (ObjectType.Set, Names(Counted(_reader.Text))),
        RdbType.SetIntSet => (ObjectType.Set, Names(Packed(PackedEncodings.IntSet))),
        RdbType.SetListPack => (ObjectType.Set, Names(Packed(PackedEncodings.ListPack))),
        RdbType.Hash => (ObjectType.Hash, Counted(Field)),
        RdbType.HashZipMap => (ObjectType.Hash, Pairs(Packed(PackedEncodings.ZipMap))),
        RdbType.HashZipList => (ObjectType.Hash, Pairs(Packed(PackedEncodings.ZipList))),
        RdbType.HashListPack => (ObjectType.Hash, Pairs(Packed(PackedEncodings.ListPack))),
        RdbType.HashWithExpiry or RdbType.HashListPackWithExpiry => (ObjectType.Hash, RedisFieldsWithExpiry(type)),
        RdbType.ValkeyHashWithExpiry => (ObjectType.Hash, Counted(ValkeyFieldWithExpiry)),
        RdbType.SortedSet =>
            (ObjectType.SortedSet, Counted(() => Scored(_reader.Text(), Score.Read(_reader.Take(Score.Size).Span)))),
        RdbType.SortedSetWithTextScores => (ObjectType.SortedSet, Counted(() => Scored(_reader.Text(), TextScore()))),
        RdbType.SortedSetZipList => (ObjectType.SortedSet, Scored(Packed(PackedEncodings.ZipList))),
        RdbType.SortedSetListPack => (ObjectType.SortedSet, Scored(Packed(PackedEncodings.ListPack))),
        RdbType.Stream1 or RdbType.Stream2 or RdbType.Stream3 or RdbType.Stream4 or RdbType.Stream5 =>
            (ObjectType.Stream, new RdbStreamReader(_reader, type).Cells()),
        RdbType.Array => (ObjectType.Array, RdbArray.Read(_reader)),
        _ => (ObjectType.Bytes, Unsupported(type)),
    };

    private IEnumerable<Member> Unsupported(RdbType type)
    {
        var (what, skip) = UnsupportedValues.Begin(_reader, type);
        _refusal = $"{what} is not supported. Store the data in another type.";
        IsSkippable = skip is not null;
        return Skipping();

        IEnumerable<Member> Skipping()
        {
            skip?.Invoke();
            yield break;
        }
    }

    /// <summary>Each item consumes bytes, so a false count allocates nothing.</summary>
    private IEnumerable<T> Counted<T>(Func<T> next)
    {
        for (var left = _reader.Length(); left > 0; left--) yield return next();
    }

    private IEnumerable<ReadOnlyMemory<byte>> Packed(Func<ReadOnlyMemory<byte>, IEnumerable<ReadOnlyMemory<byte>>> unpack) =>
        _reader.Text() is var packed && _reader.OmittedBytes == 0 ? _reader.Unpack(() => unpack(packed)) : [];

    private IEnumerable<ReadOnlyMemory<byte>> ListNode() =>
        _reader.Length() switch { 1 => [_reader.Text()],
            2 => Packed(PackedEncodings.ListPack), _ => throw PayloadReader.Damaged() };

    private Member Field() => new(_reader.Text(), _reader.Text());

    private double? TextScore() => _reader.Byte() switch
    {
        253 => null,
        254 => double.PositiveInfinity,
        255 => double.NegativeInfinity,
        var length => DoubleText.Read(_reader.Take(length).Span),
    };

    /// <summary>The earliest expiry comes first. A table stores each expiry as its distance from that one, plus 1.</summary>
    private IEnumerable<Member> RedisFieldsWithExpiry(RdbType type)
    {
        var earliest = Math.Clamp(_reader.Number(sizeof(long)), 0, Member.MaxExpiry);
        return type == RdbType.HashWithExpiry
            ? Counted(() => RedisFieldWithExpiry(earliest))
            : Packed(PackedEncodings.ListPack).Chunk(3).Select(field =>
                field is [var name, var value, var expiry] && ArgumentParser.TryInteger(expiry, out var at)
                    ? Expiring(new Member(name, value), at == 0 ? null : at)
                    : Invalid());
    }

    /// <summary>Redis stores the distance from the earliest expiry plus one, and 0 for none.</summary>
    private Member RedisFieldWithExpiry(long earliest)
    {
        var after = _reader.Length();
        return Expiring(Field(), after > 0 ? earliest + after - 1 : null);
    }

    private Member ValkeyFieldWithExpiry()
    {
        var field = Field();
        var at = _reader.Number(sizeof(long));
        return Expiring(field, at == -1 ? null : at);
    }

    /// <summary>Valkey allows later expiries than Redis does.</summary>
    private static Member Expiring(Member field, long? at) =>
        at is { } time ? field with { ExpiresAt = Math.Clamp(time, 1, Member.MaxExpiry) } : field;
}
