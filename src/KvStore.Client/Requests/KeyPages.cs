using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Client.Requests;

/// <summary>Lists a bucket's keys in token order. It requests the first pages of several partitions in advance.</summary>
internal static class KeyPages
{
    private const int PartitionsAhead = 8;

    /// <param name="ring">The ring.</param>
    /// <param name="from">The position of the first key.</param>
    /// <param name="page">Reads the page at a position, or throws.</param>
    /// <param name="end">The position from which no page is requested; null for none. The last page may reach beyond it.</param>
    public static async IAsyncEnumerable<ListedKey> Read(
        Ring ring, ScanPosition from, Func<ScanPosition, Task<ListResult>> page, ScanPosition? end = null)
    {
        var starts = new Queue<ScanPosition>(
            ring.Partitions.Select(partition => ScanPosition.Of(partition, ring.PartitionCount)).Where(start => start > from)
                .Prepend(from).Where(IsBeforeEnd));
        var ahead = new Queue<(PartitionId Partition, Task<ListResult> FirstPage)>();
        while (starts.Count + ahead.Count > 0)
        {
            while (ahead.Count < PartitionsAhead && starts.TryDequeue(out var start))
                ahead.Enqueue((ring.PartitionOf(start.First), page(start)));
            for (var (partition, next) = ahead.Dequeue(); next is not null;)
            {
                var keys = (await next).Page!;
                next = keys.Next is { } position && IsBeforeEnd(position) && ring.PartitionOf(position.First) == partition
                    ? page(position)
                    : null;
                foreach (var listed in keys.Keys) yield return listed;
            }
        }

        bool IsBeforeEnd(ScanPosition position) => end is null || position < end;
    }
}
