using KvStore.Core.Binary;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>The settings and counters of a stream's <see cref="IdempotentAdds"/>.</summary>
/// <param name="Seconds">The time for which an addition is remembered.</param>
/// <param name="Size">The number of additions that are remembered of each producer.</param>
/// <param name="Added">The number of additions that were ever remembered.</param>
/// <param name="Duplicates">The number of additions that were recognized as repeats.</param>
internal sealed record IdempotenceState(long Seconds, long Size, long Added, long Duplicates)
{
    public const int MaxSeconds = 86_400, MaxSize = 10_000;

    /// <summary>The state of a stream that has no such cell.</summary>
    public static readonly IdempotenceState Default = new(Seconds: 100, Size: 100, Added: 0, Duplicates: 0);

    public static readonly byte[] CellName = [CellNames.IdempotenceKind];

    public bool IsValid => Seconds is >= 1 and <= MaxSeconds && Size is >= 1 and <= MaxSize;

    /// <summary>Decodes the cell. A file's values may be out of range, which <see cref="IsValid"/> tells.</summary>
    public static IdempotenceState Of(Member cell)
    {
        var reader = new FieldReader(cell.Value);
        return new IdempotenceState(
            reader.Count(long.MaxValue), reader.Count(long.MaxValue), reader.Count(long.MaxValue), reader.Count(long.MaxValue));
    }

    public Member ToCell()
    {
        var fields = new FieldBuffer();
        fields.Count(Seconds);
        fields.Count(Size);
        fields.Count(Added);
        fields.Count(Duplicates);
        return new Member(CellName, fields.Written);
    }
}
