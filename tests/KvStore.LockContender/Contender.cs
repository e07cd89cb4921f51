using System.Diagnostics;
using StackExchange.Redis;

namespace KvStore.LockContender;

/// <summary>
/// Repeatedly acquires one lock. Prints "MODE held FROM UNTIL" for each period in which it held the lock, and "MODE WORD" for
/// other events. A lease is measured from before the request, so a delayed process claims less time, never more.
/// </summary>
internal abstract class Contender(string mode)
{
    protected static readonly TimeSpan Lease = TimeSpan.FromSeconds(2);

    /// <summary>Nodes count whole milliseconds, on a different clock.</summary>
    private static readonly TimeSpan Drift = TimeSpan.FromMilliseconds(20);

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(50);

    /// <summary>The time on a clock that all processes of a machine share.</summary>
    protected static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    protected string Key => mode;

    public async Task Want()
    {
        using var pace = new PeriodicTimer(Pace);
        Say("began");
        while (await pace.WaitForNextTickAsync())
        {
            try
            {
                await TryOnce(Guid.NewGuid().ToString(), pace);
            }
            catch (Exception e) when (e is RedisException or RedisTimeoutException or TaskCanceledException)
            {
                // The node is down, or the outcome is unknown. A lock that it may hold expires by itself.
                await Console.Error.WriteLineAsync($"{mode}: {e.Message}");
            }
        }
    }

    /// <param name="token">A token unique to this attempt.</param>
    /// <param name="work">Each tick is a piece of the work that the lock protects.</param>
    protected abstract Task TryOnce(string token, PeriodicTimer work);

    /// <summary>Reports that the lock was held from the given time until now, limited by the lease.</summary>
    protected void LogHeld(TimeSpan from, TimeSpan leasedAt) => LogHeld(from, Now, leasedAt);

    /// <summary>Reports that the lock is held until it expires.</summary>
    protected void SayKept(TimeSpan from, TimeSpan leasedAt) => LogHeld(from, TimeSpan.MaxValue, leasedAt);

    protected void Say(string what) => Console.WriteLine($"{mode} {what}");

    private void LogHeld(TimeSpan from, TimeSpan until, TimeSpan leasedAt)
    {
        var end = Math.Min(until.Ticks, (leasedAt + Lease - Drift).Ticks);
        if (end > from.Ticks) Say($"held {from.Ticks} {end}");
    }
}
