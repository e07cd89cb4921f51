using KvStore.Core.Buckets;
using KvStore.Core.Placement;
using KvStore.Ports.Keys;
using KvStore.Ports.Runtime;

namespace KvStore.Ports.Transactions;

/// <summary>The successive turns of one script that lists keys. Disposing of it ends the present one. One owner.</summary>
internal sealed class ListingTurns(KeyValueGateway gateway, Func<Ring> ring) : IDisposable
{
    /// <summary>The time between two turns, in which the paused writes continue and the nodes may reconnect.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>Null until the script has needed a listing.</summary>
    public ListingTurn? Current { get; private set; }

    public int Count { get; private set; }

    /// <summary>Begins a turn unless one is under way. Returns null, or the problem with which the script fails.</summary>
    public async ValueTask<Problem?> Continue(BucketDefinition bucket)
    {
        if (Current is { IsOver: false }) return null;
        if (Current is not null)
        {
            await Current.End();
            await gateway.Time.Delay(Interval);
        }
        Count++;
        Current = new ListingTurn(gateway, ring, bucket);
        return await Current.Begin();
    }

    public void Dispose() => Current?.Dispose();
}
