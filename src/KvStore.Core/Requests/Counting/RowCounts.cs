using KvStore.Core.Binary;

namespace KvStore.Core.Counting;

/// <summary>The amount of data in some rows of the partition logs. Counts can be added and subtracted in any order.</summary>
/// <param name="Keys">The strong keys.</param>
/// <param name="Items">The items of tables.</param>
/// <param name="Events">The events of journals.</param>
/// <param name="Snapshots">The snapshots of journals.</param>
/// <param name="Bytes">The size of the items, events and snapshots, without their indexes.</param>
/// <param name="Gaps">The number of parts that are not counted yet. The counts are too low unless it is 0.</param>
internal readonly record struct RowCounts(
    long Keys = 0, long Items = 0, long Events = 0, long Snapshots = 0, long Bytes = 0, long Gaps = 0)
{
    public static readonly RowCounts Unknown = new(Gaps: 1);

    public RowCounts? IfComplete() => Gaps == 0 ? this : null;

    public static RowCounts Read(ref FieldReader reader) =>
        new(reader.Count(), reader.Count(), reader.Count(), reader.Count(), reader.Count(long.MaxValue), reader.Count());

    public RowCounts Plus(RowCounts other) => new(
        Keys + other.Keys, Items + other.Items, Events + other.Events, Snapshots + other.Snapshots, Bytes + other.Bytes,
        Gaps + other.Gaps);

    public RowCounts Minus(RowCounts other) =>
        Plus(new(-other.Keys, -other.Items, -other.Events, -other.Snapshots, -other.Bytes, -other.Gaps));

    public void Write(FieldBuffer fields)
    {
        foreach (var count in (ReadOnlySpan<long>)[Keys, Items, Events, Snapshots, Bytes, Gaps]) fields.Count(count);
    }
}
