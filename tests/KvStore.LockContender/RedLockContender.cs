using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

namespace KvStore.LockContender;

/// <summary>
/// RedLock.net, which extends and releases by scripts. Now and then it works for longer than one lease, which the library
/// extends by itself.
/// </summary>
internal sealed class RedLockContender(string mode, ConnectionMultiplexer redis) : Contender(mode)
{
    private readonly RedLockFactory _locks = RedLockFactory.Create([new RedLockMultiplexer(redis)]);
    private int _taken;

    protected override async Task TryOnce(string token, PeriodicTimer work)
    {
        var asked = Now;
        var held = await _locks.CreateLockAsync(Key, Lease);
        await using (held)
        {
            if (!held.IsAcquired) return;
            var from = Now;
            var until = ++_taken % 16 == 3 ? from + 1.1 * Lease : from;
            var isExtended = false;
            do
            {
                await work.WaitForNextTickAsync();
                // The library's extension also takes a lock that has expired, so only one within the first lease counts.
                isExtended |= held.ExtendCount > 0 && Now < asked + 0.95 * Lease;
            }
            while (Now < until);
            // The library requests the first extension after half a lease.
            LogHeld(from, isExtended ? asked + Lease / 2 : asked);
            if (isExtended) Say("extended");
        }
        // The library does not report whether the release succeeded.
        if (await redis.GetDatabase().StringGetAsync($"redlock:{Key}") != held.LockId && Now < asked + Lease / 2) Say("released");
    }
}
