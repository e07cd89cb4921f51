using System.Text;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;

namespace KvStore.Commands.Copies;

/// <summary>
/// Decides which attempt of a script that lists keys may commit. No mark shows that a key has appeared, so the first attempt only
/// finds the script's keys. The next one reserves them and the bucket's listing lock, and lists again. A transaction whose new
/// key it still misses has then used none of them, and is ordered after the script. One owner; not thread-safe.
/// <para>Invariant: a script commits changes only with listings that it has made under the lock, unless it has used exactly the
/// keys that it has listed. Their marks then show every change but a new key.</para>
/// </summary>
internal sealed class ListingIsolation(Func<ReadOnlyMemory<byte>, ScanPosition> positionOf)
{
    /// <summary>The attempts with the lock that do not count toward the timeout, because their listings may be long.</summary>
    private const int UntimedAttempts = 4;

    /// <summary>Names that derive from the time or from new keys differ in each attempt, and are never reserved early.</summary>
    private const int MaxLateAttempts = 2;

    /// <summary>The number of names that are tried for the lock, for each partition.</summary>
    private const int LockNames = 32;

    /// <summary>How often reservations are renewed during a listing, so that recovery does not abort them.</summary>
    public static readonly TimeSpan RenewAfter = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan PatienceStep = TimeSpan.FromMilliseconds(200);

    private readonly HashSet<ReadOnlyMemory<byte>> _listedBefore = new(BytesComparer.Instance);
    private HashSet<ReadOnlyMemory<byte>> _heldEarly = [];
    private TimeSpan _slowestPage, _unlockedTime;
    private int _lockedAttempts, _lateAttempts, _interruptions;
    private bool _keepsListings, _usesAllListedKeys, _isConfirmed;

    public KeyListings Listings { get; private set; } = new(positionOf);

    /// <summary>Whether the script has listed keys, in this attempt or an earlier one.</summary>
    public bool HasListed => TakesLock || !Listings.IsEmpty;

    public bool TakesLock => _lockedAttempts > 0;

    public bool IsUntimed => _lockedAttempts <= UntimedAttempts;

    /// <summary>
    /// Whether the last evaluation has used only listed keys, and all of them if it has changed any. It is assumed at first,
    /// because competitors may interrupt every listing before an evaluation has finished.
    /// </summary>
    public bool UsesOnlyListedKeys { get; private set; } = true;

    /// <summary>The time after which a page probably waits for a transaction that waits for one of the script's keys.</summary>
    public TimeSpan Patience => (2 * _slowestPage) + ((1 + _interruptions) * PatienceStep);

    /// <summary>No mark shows that a listed key has been deleted, unless the script has used it.</summary>
    private ListingVerdict VerdictWithoutReservations =>
        _usesAllListedKeys || _isConfirmed ? ListingVerdict.Commit : ListingVerdict.Confirm;

    /// <summary>
    /// Returns the key that serves as a bucket's listing lock. It is only reserved, and never written. It is in the highest
    /// partition, so a script that waits for it holds no key that its holder may need.
    /// </summary>
    public static ReadOnlyMemory<byte> LockOf(Func<ReadOnlyMemory<byte>, PartitionId> partitionOf, int partitions) =>
        Enumerable.Range(0, LockNames * partitions).Select(LockName)
            .FirstOrDefault(name => partitionOf(name).Value == partitions - 1, LockName(0));

    public void BeginAttempt()
    {
        if (!HasListed) return;
        _lockedAttempts++;
        // Clearing a busy cache must not fail. The marks of its keys protect such a script from all but new keys.
        _keepsListings = UsesOnlyListedKeys && (_isConfirmed || _interruptions > 0 || _lockedAttempts >= UntimedAttempts);
        if (_keepsListings) return;
        _isConfirmed = false;
        _listedBefore.UnionWith(Listings.Shown);
        Listings = new KeyListings(positionOf);
    }

    /// <summary>
    /// Whether a known key is reserved before the listing. A script that uses all listed keys reserves them afterward once it has
    /// been interrupted, or the transactions that wait for them would interrupt it again.
    /// </summary>
    public bool ReservesEarly(ReadOnlyMemory<byte> key) =>
        _keepsListings || _interruptions == 0 || !_usesAllListedKeys || !_listedBefore.Contains(key);

    /// <summary>
    /// Returns the parts that an attempt reserves first. They include the keys of the previous listings, because a listing can
    /// miss both names of a key that is renamed meanwhile.
    /// </summary>
    public List<CopyPart> FirstHolds(KeyCopies copies)
    {
        var unused = _listedBefore.Where(key => !copies.Contains(key) && ReservesEarly(key)).ToList();
        if (copies.Count + unused.Count > BatchLimits.MaxKeys) unused.Clear();
        if (TakesLock) _heldEarly = new(copies.Names.Concat(unused), BytesComparer.Instance);
        return copies.NewHolds(unused);
    }

    public void OnListed(TimeSpan duration, TimeSpan slowestPage)
    {
        if (TakesLock) return;
        _unlockedTime += duration;
        if (slowestPage > _slowestPage) _slowestPage = slowestPage;
    }

    /// <summary>Called when an attempt has released its keys before its listing was complete.</summary>
    public void OnInterrupted() => _interruptions++;

    /// <summary>
    /// Keeps the keys that a later listing has found too, for the next attempt. They existed together between the two listings,
    /// whereas one listing can find both the old and the new name of a key.
    /// </summary>
    public void Confirm(KeyListings repeated)
    {
        Listings.RemoveKeysMissingIn(repeated);
        _isConfirmed = true;
    }

    /// <summary>Judges a finished evaluation.</summary>
    /// <param name="used">The keys that it has used.</param>
    /// <param name="writes">Whether it has changed any.</param>
    /// <param name="copies">The attempt's copies. Unlike the used keys, they include listed keys that were absent.</param>
    public ListingVerdict Judge(IEnumerable<ReadOnlyMemory<byte>> used, bool writes, KeyCopies copies)
    {
        if (Listings.IsEmpty) return ListingVerdict.Commit;
        var unlisted = used.Where(key => !Listings.Shown.Contains(key)).ToList();
        _usesAllListedKeys = Listings.Shown.All(copies.Contains);
        UsesOnlyListedKeys = unlisted.Count == 0 && (_usesAllListedKeys || !writes);
        if (_keepsListings) return UsesOnlyListedKeys ? VerdictWithoutReservations : ListingVerdict.Retry;
        if (TakesLock)
        {
            // Another transaction may have used such a key after the listing, and have created a key that is missing in it.
            if (unlisted.TrueForAll(_heldEarly.Contains)) return ListingVerdict.Commit;
            _lateAttempts++;
            return _lateAttempts > MaxLateAttempts ? ListingVerdict.Commit : ListingVerdict.Retry;
        }

        // A second listing would keep a cache's keys reserved for seconds.
        var isLarge = _unlockedTime >= RenewAfter || copies.Count > BatchLimits.MaxKeys;
        if (UsesOnlyListedKeys && isLarge) return VerdictWithoutReservations;
        return writes ? ListingVerdict.Retry : ListingVerdict.CommitIfUnchanged;
    }

    private static ReadOnlyMemory<byte> LockName(int number) => Encoding.ASCII.GetBytes($"kv.listing-lock.{number}");
}

/// <summary>What an attempt does with a finished evaluation.</summary>
internal enum ListingVerdict
{
    Commit,

    /// <summary>It has only read, and needs no lock if the lock is free and a second listing finds the same keys.</summary>
    CommitIfUnchanged,

    /// <summary>It has only read, and starts again after <see cref="ListingIsolation.Confirm"/>.</summary>
    Confirm,

    Retry,
}
