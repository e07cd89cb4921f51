using KvStore.Core.Identity;
using KvStore.Core.Rows;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Catalogue;
using KvStore.DynamoDb.Tables.Definitions;
using KvStore.DynamoDb.Tables.Errors;
using KvStore.DynamoDb.Tables.Partitions;
using KvStore.DynamoDb.Tables.Requests;

namespace KvStore.Node.Tables;

/// <summary>
/// Reads one page of a Scan from the partitions, in the order of their tokens. It asks as many at a time as the page is likely to
/// need, so a sparse table takes few round trips and a dense one is not read in vain. Used for one request.
/// </summary>
internal sealed class TableScan(
    ITableSender sender, CatalogueClient catalogue, CatalogueEntry entry, ScanRequest request, ScanPlan plan)
{
    private const int MaxWindow = 64;

    private readonly RowRange _range = RangeOf(entry.Table, request, plan);

    /// <summary>Returns null if the table or the index has been deleted meanwhile.</summary>
    public async Task<Page?> ReadPage()
    {
        var partitions = Partitions();
        var page = Page.Empty;
        var read = 0;
        var isEnrolled = true;
        while (read < partitions.Count && page.LastEvaluatedKey is null)
        {
            var window = partitions.GetRange(read, Math.Min(WindowAfter(page, read), partitions.Count - read));
            var asked = plan.Selection.After(page);
            var deadline = sender.NewDeadline();
            var replies = await Task.WhenAll(window.Select(partition => Ask(partition, asked, deadline)));
            for (var i = 0; i < replies.Length && page.LastEvaluatedKey is null; i++, read++)
            {
                var (outcome, part) = replies[i];
                var left = plan.Selection.After(page);
                // The page ends within this part, which was read with higher limits.
                if (left != asked && (part.ScannedCount >= left.Limit || part.ChargedBytes >= left.MaxBytes))
                    (outcome, part) = await Ask(window[i], left, sender.NewDeadline());
                if (outcome == CallOutcome.Outdated) return null;
                isEnrolled &= outcome == CallOutcome.Done;
                page = page.Concat(part);
            }
        }
        return isEnrolled || await StillExists() ? page : null;
    }

    private static RowRange RangeOf(TableDefinition table, ScanRequest request, ScanPlan plan)
    {
        var range = Positions.OfSegment(request.Segment, request.TotalSegments);
        if (plan.Start is not { } start) return range;
        var position = Positions.Of(Positions.TokenOf(table.Id, plan.Index, start.PartitionKey), start.Key);
        return range.Contains(position)
            ? range with { Begin = [.. position, 0] }
            : throw new TableException(request.WrongSegment());
    }

    /// <summary>A partition has entries of a global index before it is enrolled, so all partitions are asked for those.</summary>
    private List<PartitionId> Partitions()
    {
        var first = Positions.TokenIn(_range.Begin).PartitionOf(sender.PartitionCount).Value;
        var last = Positions.TokenIn(_range.End).PartitionOf(sender.PartitionCount).Value;
        var all = Enumerable.Range(first, last - first + 1).Select(number => new PartitionId(number));
        return [.. plan.Index is { IsGlobal: true } ? all : all.Where(entry.Enrolled.Contains)];
    }

    private int WindowAfter(Page page, int read)
    {
        var used = Math.Max(
            (double)page.ScannedCount / plan.Selection.Limit, (double)page.ChargedBytes / plan.Selection.MaxBytes);
        var needed = used == 0 ? MaxWindow : Math.Min(MaxWindow, Math.Ceiling(read * (1 - used) / used));
        return Math.Max(1, Math.Min((int)needed, 4 * read));
    }

    private async Task<(CallOutcome Outcome, Page Part)> Ask(PartitionId partition, PageSelection selection, TimeSpan deadline)
    {
        var call = new ReadPage(entry.Table.Id, plan.Index?.Id ?? 0, _range, selection) { IsConsistent = request.IsConsistent };
        var reply = await sender.Send(partition, call, deadline);
        if (reply.Outcome == CallOutcome.FilterTooCostly) throw new TableException(TableError.ExpressionTooCostly);
        return (reply.Outcome, reply.Outcome == CallOutcome.Outdated ? Page.Empty : reply.Read(Page.Read));
    }

    /// <summary>If so, a partition without the schema did not have it yet, and has lost no rows.</summary>
    private async Task<bool> StillExists() =>
        await catalogue.Find(entry.Table.Name, request.IsConsistent, sender.NewDeadline()) is { Table: var table }
        && table.Id == entry.Table.Id && table.Status != TableStatus.Deleting;
}
