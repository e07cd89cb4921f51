using System.Buffers.Binary;
using KvStore.Core.Binary;

namespace KvStore.Redis.Commands.Streams;

/// <summary>Identifies an idempotent addition by two hashes, which are stored.</summary>
/// <param name="Producer">The hash of the producer's ID.</param>
/// <param name="Message">The hash of its ID for the message, or of the entry's fields.</param>
internal sealed record AddName(ReadOnlyMemory<byte> Producer, ReadOnlyMemory<byte> Message)
{
    public const int HashSize = 16;

    public static AddName Of(ReadOnlyMemory<byte> producer, ReadOnlyMemory<byte> message) =>
        new(StableHash.Xxh128(producer.Span), StableHash.Xxh128(message.Span));

    /// <summary>
    /// Parses IDMP or IDMPAUTO, and moves the index to its last argument. Returns null for any other option. The result needs
    /// <see cref="For"/>.
    /// </summary>
    public static AddName? Parse(Arguments arguments, ref int index, bool isRepeated)
    {
        var option = arguments.Option(index);
        if (option is not ("IDMP" or "IDMPAUTO") || index + (option == "IDMP" ? 2 : 1) >= arguments.Count) return null;
        if (isRepeated) throw new RefusedException("syntax error, IDMP/IDMPAUTO specified multiple times");
        var producer = arguments[++index];
        if (producer.IsEmpty) throw new RefusedException($"syntax error, {option} requires a non-empty producer ID");
        if (option == "IDMPAUTO") return new AddName(StableHash.Xxh128(producer.Span), Message: default);
        return arguments[++index].IsEmpty
            ? throw new RefusedException("syntax error, IDMP requires a non-empty idempotent ID")
            : Of(producer, arguments[index]);
    }

    /// <summary>Completes the name of IDMPAUTO. As in Redis, the order of the fields does not matter.</summary>
    public AddName For(ReadOnlyMemory<byte>[] fields)
    {
        if (!Message.IsEmpty) return this;
        var sum = UInt128.Zero;
        var hash = new byte[HashSize];
        foreach (var encoded in fields.Chunk(2).Select(pair => StreamEntry.Of(StreamId.Zero, pair).Encoded))
            sum = unchecked(sum + BinaryPrimitives.ReadUInt128BigEndian(StableHash.Xxh128(encoded.Span)));
        BinaryPrimitives.WriteUInt128BigEndian(hash, sum);
        return this with { Message = hash };
    }
}
