using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Core.Journals;

namespace KvStore.Persistence.Query;

/// <summary>The position of one running query. Not thread-safe.</summary>
internal interface ICursor
{
    /// <summary>Whether the last page has been returned.</summary>
    bool IsAtEnd { get; }

    /// <summary>Returns the next page. A live query that has caught up waits a short time, and may return an empty one.</summary>
    Task<List<FoundEvent>> Next();

    /// <summary>
    /// Delays the next read of a live query that has found nothing. A leader waits for a change only for a limited number of
    /// queries, and answers the others at once.
    /// </summary>
    static Task Rest(KvClient client, TimeSpan readAt) =>
        readAt + TimeSpan.FromMilliseconds(500) - client.Now is { Ticks: > 0 } rest
        ? client.Delay(rest, CancellationToken.None)
        : Task.CompletedTask;
}

/// <summary>An element of a query. The query of persistence ids has no events.</summary>
internal readonly record struct FoundEvent(long Offset, Key Id, JournalEvent Event);
