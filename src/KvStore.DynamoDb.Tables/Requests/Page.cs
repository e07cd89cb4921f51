using KvStore.Core.Binary;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>The result of a Query or Scan, or one partition's part of it.</summary>
/// <param name="Items">The matching items; none if the request only counts.</param>
/// <param name="Count">The number of matching items.</param>
/// <param name="ScannedCount">The number of rows read.</param>
/// <param name="ScannedBytes">The size of the rows read.</param>
/// <param name="FetchedBytes">The size of the items that were fetched for a local index.</param>
/// <param name="LastEvaluatedKey">Set if the page has reached a limit, even if no row follows.</param>
internal sealed record Page(
    IReadOnlyList<Item> Items, int Count, int ScannedCount, long ScannedBytes, long FetchedBytes, Item? LastEvaluatedKey)
{
    /// <summary>Charged for each row, which also limits the number of tiny rows in a page.</summary>
    public const int RowOverhead = 20;

    public static readonly Page Empty = new([], 0, 0, 0, 0, null);

    /// <summary>The size that counts against <see cref="PageSelection.MaxBytes"/>.</summary>
    public long ChargedBytes => Charge(ScannedCount, ScannedBytes, FetchedBytes);

    public static long Charge(long rows, long scannedBytes, long fetchedBytes) =>
        (rows * RowOverhead) + Math.Max(scannedBytes, fetchedBytes);

    public static Page Read(ref FieldReader reader)
    {
        var items = new Item[reader.Items()];
        foreach (ref var item in items.AsSpan()) item = Item.Read(ref reader);
        return new Page(
            items, (int)reader.Count(int.MaxValue), (int)reader.Count(int.MaxValue), reader.Count(), reader.Count(),
            Item.ReadOptional(ref reader));
    }

    public void Write(FieldBuffer fields)
    {
        fields.Count(Items.Count);
        foreach (var item in Items) fields.Bytes(item.Bytes.Span);
        fields.Count(Count);
        fields.Count(ScannedCount);
        fields.Count(ScannedBytes);
        fields.Count(FetchedBytes);
        Item.WriteOptional(fields, LastEvaluatedKey);
    }

    /// <summary>Appends the part that was read with <see cref="PageSelection.After"/>.</summary>
    public Page Concat(Page next) => new(
        next.Items.Count == 0 ? Items : [.. Items, .. next.Items], Count + next.Count, ScannedCount + next.ScannedCount,
        ScannedBytes + next.ScannedBytes, FetchedBytes + next.FetchedBytes, next.LastEvaluatedKey);
}
