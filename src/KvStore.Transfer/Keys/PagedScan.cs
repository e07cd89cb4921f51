using System.Globalization;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Transfer.Keys;

/// <summary>
/// Reads a bucket in pages of states, from several partitions at once, and returns their pages in turn. A key never changes its
/// partition, so ring changes do not affect the scan. Not thread-safe.
/// <para>Invariant: a scan that begins at a <see cref="CursorAfter">cursor</see> returns exactly the keys that followed
/// it.</para>
/// </summary>
/// <param name="partitions">The number of partitions.</param>
/// <param name="read">Reads the page of a partition that follows a key.</param>
internal sealed class PagedScan(int partitions, Func<PartitionId, Key, Task<StoredPage>> read)
{
    private const int PartitionsAtOnce = 8;

    /// <summary>The open partitions. The first one has the current page.</summary>
    private readonly Queue<Lane> _lanes = [];
    private int _unopened;

    /// <param name="cursor">Where an earlier scan stopped, or null.</param>
    /// <exception cref="TransferAbortedException">The cursor is damaged, or a page cannot be read.</exception>
    public async IAsyncEnumerable<StoredPage> Pages(string? cursor)
    {
        if (cursor is not null) Resume(cursor);
        OpenMore();
        while (_lanes.TryPeek(out var lane))
        {
            var page = await lane.Page;
            var following = page.Through.IsNone ? null : Open(lane.Partition, page.Through);
            yield return page;
            _lanes.Dequeue();
            if (following is not null) _lanes.Enqueue(following);
            OpenMore();
        }
    }

    /// <summary>Returns the first unopened partition, and the last key of each open one.</summary>
    /// <param name="key">A key of the current page, or none for the position before that page.</param>
    public string CursorAfter(Key key) => string.Join(
        ' ',
        _lanes.Select((lane, i) =>
                $"{lane.Partition.Value}:{Convert.ToHexString((i == 0 && !key.IsNone ? key : lane.After).Span)}")
            .Prepend($"{_unopened}"));

    private Lane Open(PartitionId partition, Key after) => new(partition, after, read(partition, after));

    private void OpenMore()
    {
        for (; _lanes.Count < PartitionsAtOnce && _unopened < partitions; _unopened++)
            _lanes.Enqueue(Open(new PartitionId(_unopened), after: default));
    }

    private void Resume(string cursor)
    {
        try
        {
            var parts = cursor.Split(' ');
            _unopened = NumberOf(parts[0], most: partitions);
            foreach (var part in parts.Skip(1))
            {
                if (part.Split(':') is not [var partition, var key]) throw new FormatException();
                var after = key.Length == 0 ? default : Key.Create(Convert.FromHexString(key));
                _lanes.Enqueue(Open(new PartitionId(NumberOf(partition, most: _unopened - 1)), after));
            }
        }
        catch (Exception problem) when (problem is FormatException or ArgumentException)
        {
            throw new TransferAbortedException("The saved progress is damaged, so only --restart can help.");
        }

        static int NumberOf(string text, int most) =>
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= most
                ? number
                : throw new FormatException();
    }

    private sealed record Lane(PartitionId Partition, Key After, Task<StoredPage> Page);
}
