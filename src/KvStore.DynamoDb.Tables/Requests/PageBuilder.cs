using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Expressions;
using KvStore.DynamoDb.Tables.Values;

namespace KvStore.DynamoDb.Tables.Requests;

/// <summary>
/// Gathers a page from rows. The limits count rows before the filter, so a page's work is bounded however little matches. The
/// page shares the memory of the rows. Not thread-safe.
/// </summary>
internal sealed class PageBuilder(PageSelection selection)
{
    private readonly List<Item> _items = [];
    private int _count;
    private int _scannedCount;
    private long _scannedBytes;
    private long _fetchedBytes;
    private long _filterSteps;
    private Item? _last;

    public bool IsFull => _scannedCount >= selection.Limit || _filterSteps >= ItemLimits.ExpressionSteps
        || Page.Charge(_scannedCount, _scannedBytes, _fetchedBytes) >= selection.MaxBytes;

    /// <summary>Adds an item, or an index entry with its item if <see cref="PageSelection.FetchesItems"/> is set.</summary>
    /// <exception cref="TableException">The filter exceeds <see cref="ItemLimits.ExpressionSteps"/> on this row.</exception>
    public void Add(Item row, Item? fetched = null)
    {
        _last = row;
        _scannedCount++;
        _scannedBytes += row.Size;
        _fetchedBytes += fetched?.Size ?? 0;
        if (!Matches(fetched ?? row)) return;
        _count++;
        if (selection.CountsOnly) return;
        var item = selection.ReturnsFetched ? fetched ?? row : row;
        _items.Add(selection.Projection?.Apply(item) ?? item);
    }

    public Page Build() =>
        new(_items, _count, _scannedCount, _scannedBytes, _fetchedBytes, IsFull ? _last?.Only(selection.KeyNames) : null);

    private bool Matches(Item item)
    {
        if (selection.Filter is not { } filter) return true;
        var evaluator = new ConditionEvaluator(item);
        var holds = evaluator.Holds(filter.Root);
        _filterSteps += evaluator.Steps;
        return holds;
    }
}
