using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>A snapshot of a member's stored log. Any call may throw a <see cref="RowsUnavailableException"/>.</summary>
internal interface ILogReader : IRowReader
{
    /// <summary>Returns null if the node has no log of the partition.</summary>
    LogState? ReadState();

    /// <summary>Reads a batch that the state says is stored.</summary>
    LogBatch ReadBatch(ulong slot);
}

/// <summary>
/// Answers a member that is behind. A copy holds no snapshot between its pages: each reply first brings the requester to the
/// source's slot, and then adds a page of rows as of that slot. So a copy of any length needs batches to be kept only from one
/// page to the next, and can continue after a restart or from another source.
/// </summary>
internal static class LogSource
{
    /// <param name="log">The source's log.</param>
    /// <param name="serve">The request, and what the source may offer.</param>
    /// <param name="options">The size limits.</param>
    public static LogMessage.Fetched Serve(ILogReader log, LogEffect.Serve serve, LogOptions options)
    {
        var request = serve.Request;
        var state = log.ReadState();
        var nothing = new LogMessage.Fetched(request.After, [], state?.Applied.Slot ?? 0, Page: null);
        if (state is null || state.Applied.Slot < request.After.Slot) return nothing;
        var hasGap = request.After.Slot < state.Trimmed.Slot;
        var (start, copyFrom) = hasGap ? (state.Previous, []) : (request.After, request.CopyFrom);
        if (!state.IsComplete || (copyFrom is [] && !serve.MayBeginCopy)) copyFrom = null;
        if (hasGap && copyFrom is null) return nothing;

        var batches = new List<LogBatch>();
        var end = start;
        var room = (long)options.FetchBytes;
        while (end.Slot < state.Applied.Slot && room > 0)
        {
            var batch = log.ReadBatch(end.Slot + 1);
            if ((room -= batch.Encoded.Length) < 0 && batches.Count > 0) break;
            batches.Add(batch);
            end = end.After(batch);
        }
        // After a large batch, or before an image, the page is empty and only begins the copy.
        var page = copyFrom is not null && end.Slot == state.Applied.Slot
            ? ReadPage(log, copyFrom, room < 0 || serve.OffersImage ? 0 : options.PageBytes)
            : null;
        return new LogMessage.Fetched(start, batches, state.Applied.Slot, page)
        {
            OffersImage = serve.OffersImage && page is { Next: not null },
        };
    }

    public static RowPage ReadPage(IRowReader rows, byte[] from, int maxBytes)
    {
        var page = new List<Row>();
        var bytes = 0L;
        foreach (var row in rows.Scan(RowRange.All with { Begin = from }))
        {
            if (bytes >= maxBytes) return new RowPage(from, page, row.Key);
            page.Add(row);
            bytes += row.Key.Length + row.Value.Length;
        }
        return new RowPage(from, page, Next: null);
    }
}
