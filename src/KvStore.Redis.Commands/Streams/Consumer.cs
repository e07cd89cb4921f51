using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>A member of a consumer group.</summary>
/// <param name="Name">Its name.</param>
/// <param name="SeenAt">The time of its last attempt to read or claim, in Unix milliseconds.</param>
/// <param name="ActiveAt">The time at which it last received an entry, or <see cref="Never"/>.</param>
internal readonly record struct Consumer(ReadOnlyMemory<byte> Name, long SeenAt, long ActiveAt)
{
    public const long Never = -1;

    /// <summary>Decodes a cell under <see cref="CellNames.Consumers"/>, whose length is given.</summary>
    public static Consumer Of(Member cell, int prefix)
    {
        var reader = new FieldReader(cell.Value);
        return new Consumer(cell.Name[prefix..], reader.Signed(), reader.Signed());
    }

    public Member ToCell(ReadOnlySpan<byte> group)
    {
        var value = new byte[2 * ClockCodec.MaxVarint];
        var writer = new FieldWriter(value);
        writer.Signed(SeenAt);
        writer.Signed(ActiveAt);
        return new Member((byte[])[.. CellNames.Consumers(group), .. Name.Span], value.AsMemory(0, writer.Length));
    }
}
