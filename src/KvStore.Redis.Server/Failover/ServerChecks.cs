using KvStore.Core.PubSub;

namespace KvStore.Redis.Server.Failover;

/// <summary>
/// Decides when to ask StackExchange.Redis to check its servers. It ignores a new master that it already knows as a replica, and
/// never checks by itself after a connection has gone silent. A check moves its commands at once, but its subscriptions only
/// after their connection has timed out, so the request is repeated. Pure; owned by <see cref="ClientFailover"/>.
/// </summary>
internal sealed class ServerChecks
{
    /// <summary>The library subscribes to this channel on every server. The message names no address.</summary>
    public static readonly Publication Request = new(SentinelChannels.TopicOf("__Booksleeve_MasterChanged"), "*"u8.ToArray());

    /// <summary>The times after a loss. The last one follows the library's default timeouts.</summary>
    private static readonly int[] Seconds = [0, 1, 2, 3, 4, 5, 6, 8, 16, 32, 64, 128];

    private TimeSpan _sinceLoss;
    private int _sent = Seconds.Length;
    private int _readyBeforeLoss;

    /// <summary>Returns whether to send the <see cref="Request"/> now.</summary>
    /// <param name="before">The previous view.</param>
    /// <param name="after">The current view.</param>
    /// <param name="elapsed">The time between them.</param>
    public bool OnView(SentinelView before, SentinelView after, TimeSpan elapsed)
    {
        _sinceLoss += elapsed;
        // The library may be using any node, because all of them say that they are masters.
        if (before.Ready.Except(after.Ready).Any())
        {
            _sinceLoss = TimeSpan.Zero;
            _sent = 0;
            _readyBeforeLoss = before.Ready.Count;
        }
        else if (after.Ready.Count >= _readyBeforeLoss) _sent = Seconds.Length;

        var isDue = _sent < Seconds.Length && _sinceLoss.TotalSeconds >= Seconds[_sent];
        if (isDue) _sent++;
        return isDue;
    }
}
