using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Transactions;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Copies;

namespace KvStore.Ports.Transactions;

/// <summary>
/// Keeps the listings of one script true until it commits. The script holds its bucket's listing lock, and pauses the writes that
/// could change them. Its own transactions ignore pauses, which is safe because only the lock's holder has one. One owner.
/// <para>Invariant: if <see cref="End"/> returns true, no client has created or deleted a key that matches a listing since
/// <see cref="Cover"/> returned for its pattern.</para>
/// </summary>
internal sealed class ListingTurn(KeyValueGateway gateway, Func<Ring> ring, BucketDefinition bucket) : IDisposable
{
    /// <summary>The number of names that are tried for the lock, for each partition.</summary>
    private const int LockNames = 32;

    /// <summary>Both the lock and the pause end three seconds after their last renewal.</summary>
    private static readonly TimeSpan RenewAfter = TimeSpan.FromSeconds(1);

    private readonly OpenTransaction _lock = new(gateway) { IgnoresPauses = true };
    private readonly TransactionPart _lockPart = LockOf(bucket, ring());
    private readonly TaskCompletionSource _ending = new();
    private ClusterPause _pause = null!;
    private Task _renewing = Task.CompletedTask;
    private Task<bool>? _ended;
    private volatile bool _isBroken;

    /// <summary>The listings that were made in this turn. They serve all its attempts.</summary>
    public KeyListings Listings { get; } = NewListings(bucket);

    /// <summary>Whether it has ended or is broken, so that a further attempt needs a new turn.</summary>
    public bool IsOver => _isBroken || _ended is not null;

    public static KeyListings NewListings(BucketDefinition bucket) =>
        new(key => ScanPosition.Of(bucket.TokenOf(Key.Create(key))));

    /// <summary>Waits for the lock. Returns the problem with which the script fails, or null even if the turn is over.</summary>
    public async Task<Problem?> Begin()
    {
        ReplyMemory.Current = null;
        var held = await _lock.Hold([_lockPart]);
        _pause = new ClusterPause(gateway, ring(), bucket.Name);
        _isBroken = held.Replies is null;
        if (!_isBroken) _renewing = Renew();
        return held.Problem;
    }

    /// <summary>Returns true once the keys that match a pattern may be listed. The caller must hold no key meanwhile.</summary>
    public async Task<bool> Cover(ReadOnlyMemory<byte> pattern)
    {
        if (!await _pause.Cover(pattern)) _isBroken = true;
        return !IsOver;
    }

    /// <summary>Lets the writes and the next script continue. Returns whether the listings have been true until now.</summary>
    public Task<bool> End() => _ended ??= Finish();

    public void Dispose() => _ = End();

    /// <summary>The lock is a key that is only reserved, and never written. Its name is the same in all releases.</summary>
    private static TransactionPart LockOf(BucketDefinition bucket, Ring ring)
    {
        var name = Enumerable.Range(0, LockNames * ring.PartitionCount).Select(LockName)
            .FirstOrDefault(key => ring.PartitionOf(bucket.TokenOf(key)).Value == ring.PartitionCount - 1, LockName(0));
        var commands = InvocationCodec.Encode(CopyPart.Holding([name.Memory]).Commands);
        return new TransactionPart(new BucketKey(bucket.Name, name), commands);
    }

    private static Key LockName(int number) => Key.Create(Encoding.ASCII.GetBytes($"kv.listing-lock.{number}"));

    private async Task Renew()
    {
        while (!_isBroken)
        {
            await _ending.Task.WaitAsync(RenewAfter, gateway.Time).IgnoringFailure();
            if (_ending.Task.IsCompleted) return;
            var paused = _pause.Renew();
            var held = await _lock.Hold([_lockPart], isContended: false);
            if (held.Replies is null || !await paused) _isBroken = true;
        }
    }

    private async Task<bool> Finish()
    {
        ReplyMemory.Current = null;
        _ending.SetResult();
        await _renewing;
        var resumed = _pause.End();
        if (_isBroken || !await resumed)
        {
            _lock.Abort();
            return false;
        }

        // Only a commit proves that recovery has not given the lock to another script, whose writes would have ignored the pause.
        return (await _lock.Commit([], [])).Replies is not null;
    }
}
