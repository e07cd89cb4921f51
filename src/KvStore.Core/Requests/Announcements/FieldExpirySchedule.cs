using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>
/// The hashes that readers are interested in and whose fields expire, by the time at which to count their fields at the leader.
/// One owner; not thread-safe.
/// <para>Invariants: (1) a hash that it has dropped for lack of room is not due before <see cref="CompleteUntil"/>; (2) it
/// reports the same loss of fields once.</para>
/// </summary>
/// <param name="capacity">The number of hashes that it keeps.</param>
internal sealed class FieldExpirySchedule(int capacity = FieldExpirySchedule.MaxKeys)
{
    public const int MaxKeys = 100_000;

    /// <summary>The least time between two counts of one hash, in milliseconds. It bounds the cost of a busy hash.</summary>
    public const long Pause = 50;

    private readonly Dictionary<BucketKey, Entry> _byKey = [];
    private readonly SortedSet<Entry> _byTime = new(Comparer<Entry>.Create(static (a, b) => a.Order.CompareTo(b.Order)));
    private readonly RecentVersions _reported = new();
    private long _added;

    public long NextAt => _byTime.Min?.Hash.Fields.NextAt ?? long.MaxValue;

    /// <summary>The time at which the owner must look for the dropped hashes again, and reset this value.</summary>
    public long CompleteUntil { get; set; } = long.MaxValue;

    /// <summary>Replaces what it knows of a key. Frequent writes do not postpone a count.</summary>
    public void OnStored(in StoredVersion state, long now)
    {
        var earlier = Remove(state.Key);
        if (state.Fields is not { } fields) return;
        var soonest = Math.Min(now + Pause, earlier?.Fields.NextAt ?? long.MaxValue);
        Put(new ExpiringHash(state.Key, state.Version, fields with { NextAt = Math.Max(fields.NextAt, soonest) }));
    }

    /// <summary>Adds a hash that a scan or a count has found. That may be older or newer than what it knows.</summary>
    public void OnFound(ExpiringHash hash)
    {
        if (Remove(hash.Key) is { } known)
        {
            var cautious = new ExpiringFields(
                Math.Max(known.Fields.Count, hash.Fields.Count), Math.Min(known.Fields.NextAt, hash.Fields.NextAt));
            hash = known.Version == hash.Version ? known : hash with { Fields = cautious };
        }
        Put(hash);
    }

    /// <summary>Removes and returns a hash that is due, or returns null. <see cref="OnCounted"/> adds it again.</summary>
    public ExpiringHash? TakeDue(long now) => NextAt <= now ? Remove(_byTime.Min!.Hash.Key) : null;

    /// <summary>Returns the version under which to announce that a hash has lost fields, or null if there is no need.</summary>
    /// <param name="hash">The hash that was due.</param>
    /// <param name="count">The number of its fields at the leader.</param>
    /// <param name="timeToNext">The leader's milliseconds until another field expires; negative if none will.</param>
    /// <param name="now">The time, in milliseconds since 1970 (UTC).</param>
    public ulong? OnCounted(ExpiringHash hash, long count, long timeToNext, long now)
    {
        if (timeToNext >= 0) OnFound(hash with { Fields = new ExpiringFields(count, now + Math.Max(timeToNext, Pause)) });
        // The end of the last field is announced as the expiry of the key.
        if (count == 0 || count >= hash.Fields.Count) return null;
        var version = Mix64.Fold(hash.Version, (ulong)count);
        if (_reported.Contains(hash.Key, version)) return null;
        _reported.Add(hash.Key, version);
        return version;
    }

    public void OnTick() => _reported.OnTick();

    public void Clear()
    {
        _byKey.Clear();
        _byTime.Clear();
        CompleteUntil = long.MaxValue;
    }

    private void Put(ExpiringHash hash)
    {
        var entry = new Entry(hash, (hash.Fields.NextAt, ++_added));
        _byKey.Add(hash.Key, entry);
        _byTime.Add(entry);
        if (_byKey.Count <= capacity) return;
        var latest = _byTime.Max!.Hash;
        Remove(latest.Key);
        CompleteUntil = Math.Min(CompleteUntil, latest.Fields.NextAt);
    }

    private ExpiringHash? Remove(BucketKey key)
    {
        if (!_byKey.Remove(key, out var entry)) return null;
        _byTime.Remove(entry);
        return entry.Hash;
    }

    private sealed record Entry(ExpiringHash Hash, (long Time, long Number) Order);
}
