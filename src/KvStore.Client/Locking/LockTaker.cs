using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Client.Locking;

/// <summary>
/// Takes a client's locks. A held lock is taken only after this client has seen one version of it for the holder's duration, on
/// its own monotonic clock, so no wall clock affects safety. Thread-safe.
/// </summary>
internal sealed class LockTaker(KvClient client)
{
    /// <summary>Forgetting a sighting only delays a takeover.</summary>
    private const int MaxSightings = 100_000;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    private readonly Dictionary<BucketKey, (ulong Version, TimeSpan Since)> _sightings = [];

    /// <summary>Returns null if another owner holds the lock. An attempt without a reply is resolved first.</summary>
    /// <exception cref="KvException">The lock's holder could not be determined by the deadline.</exception>
    public async Task<HeldLock?> TryTake(LockTerms terms, TimeSpan deadline, CancellationToken cancelled)
    {
        var (bucket, key) = terms.Key;
        var mayHold = false;
        await client.EnsureBucket(bucket, BucketPolicy.Strong, cancelled);
        while (true)
        {
            var result = await client.Do(bucket, key, new StrongOperation.Get(), cancelled);
            if (result.IsDone)
            {
                if (!IsFree(terms, result)) return null;
                var sentAt = client.Now;
                result = await terms.Write(client, result.Version);
                if (result.IsDone)
                {
                    if (client.Now < sentAt + terms.HeldFor) return HeldLock.Start(client, terms, result.Version, sentAt);
                    result = new StrongResult { Status = StrongStatus.Unknown, Problem = "It expired before the reply arrived." };
                }
                mayHold |= result.Status == StrongStatus.Unknown;
                if (result.Status == StrongStatus.Mismatch) continue;
            }
            if (!mayHold && DenialText.IsDenial(result.Problem)) result.EnsureDone();
            if (client.Now >= deadline || result.Status == StrongStatus.WrongType)
                throw ResultExtensions.Failure(
                    mayHold ? WriteStatus.Unknown : ResultExtensions.StatusOf(result),
                    $"The lock {key} was not acquired. {result.Problem}"
                    + (mayHold ? $" It may be unavailable for {terms.Duration.TotalSeconds:0.###} s." : ""));
            await client.Pause(RetryAfter, cancelled);
        }
    }

    private bool IsFree(LockTerms terms, StrongResult found)
    {
        lock (_sightings)
        {
            if (found.Data is not { } value || terms.IsOwn(found))
            {
                _sightings.Remove(terms.Key);
                return true;
            }
            var duration = LockTerms.DurationOf(value.Span) ?? throw ResultExtensions.Failure(
                WriteStatus.WrongType,
                $"The key {terms.Key.Key} in bucket '{terms.Key.Bucket}' is not a lock. Nothing was changed. Use another name.");
            if (_sightings.TryGetValue(terms.Key, out var seen) && seen.Version == found.Version)
                return client.Now - seen.Since >= duration;
            if (_sightings.Count == MaxSightings) _sightings.Clear();
            _sightings[terms.Key] = (found.Version, client.Now);
            return false;
        }
    }
}
