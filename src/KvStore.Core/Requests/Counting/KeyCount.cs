using System.Runtime.InteropServices;
using KvStore.Core.Identity;

namespace KvStore.Core.Counting;

/// <summary>
/// The count of one bucket's keys in one partition, or of the changes to them since some time. Keys expire without a write, so it
/// also tracks the totals that expire at each upcoming expiry time (a "moment"). Times are milliseconds since 1970 (UTC). Not
/// thread-safe.
/// <para>Invariants: (1) the total covers the keys that have not expired at <see cref="AsOf"/>; (2) each such key that expires
/// before the horizon is in the totals of its moment; (3) <see cref="AsOf"/> is before the horizon; (4) there are at most
/// <c>maxMoments</c> moments.</para>
/// </summary>
internal sealed class KeyCount(long asOf, int maxMoments = KeyCount.MaxMoments)
{
    public const int MaxMoments = 512;

    public KeyTotals Total { get; internal set; }

    public long AsOf { get; private set; } = asOf;

    /// <summary>The time from which expiries are not tracked.</summary>
    internal long Horizon { get; set; } = long.MaxValue;

    internal Dictionary<long, KeyTotals> Moments { get; } = [];

    public void Change(Key key, CountedKey before, CountedKey after, long now)
    {
        if (before == after)
            return;
        if (before != default)
            Add(before.TallyOf(key).Negated(), before.ExpiresAt);
        if (after != default)
            Add(after.TallyOf(key), after.ExpiresAt);
        Trim(now);
    }

    /// <summary>
    /// Subtracts the expired keys, up to the horizon. The total is exact if <see cref="AsOf"/> equals <paramref name="now"/>
    /// afterwards.
    /// </summary>
    public void Advance(long now)
    {
        AsOf = Math.Max(AsOf, Math.Min(now, Horizon - 1));
        foreach (var (moment, tally) in Moments)
        {
            if (moment > AsOf)
                continue;
            Total = Total.Plus(tally.Negated());
            Moments.Remove(moment);
        }
    }

    /// <summary>Adds another count with the same <see cref="AsOf"/>.</summary>
    public void Join(KeyCount other)
    {
        Invariant.Check(other.AsOf == AsOf);
        Total = Total.Plus(other.Total);
        LowerHorizon(other.Horizon);
        foreach (var (moment, tally) in other.Moments)
            AddToMoment(tally, moment);
        Trim(AsOf);
    }

    /// <summary>Records the expiry of a key that the total includes, and that no moment does.</summary>
    public void AddExpiry(Key key, CountedKey counted)
    {
        if (counted.ExpiresAt <= AsOf)
            Total = Total.Plus(counted.TallyOf(key).Negated());
        else
            AddToMoment(counted.TallyOf(key), counted.ExpiresAt);
        Trim(AsOf);
    }

    /// <summary>Stops tracking the expiries from a time on, which must be after <see cref="AsOf"/>.</summary>
    public void LowerHorizon(long horizon)
    {
        Horizon = Math.Min(Horizon, horizon);
        foreach (var moment in Moments.Keys)
        {
            if (moment >= Horizon)
                Moments.Remove(moment);
        }
    }

    private void Add(KeyTotals tally, long expiresAt)
    {
        if (expiresAt != 0 && expiresAt <= AsOf)
            return;
        Total = Total.Plus(tally);
        if (expiresAt != 0)
            AddToMoment(tally, expiresAt);
    }

    private void AddToMoment(KeyTotals tally, long moment)
    {
        if (moment >= Horizon)
            return;
        ref var due = ref CollectionsMarshal.GetValueRefOrAddDefault(Moments, moment, out _);
        due = due.Plus(tally);
        if (due == default)
            Moments.Remove(moment);
    }

    /// <summary>Frees a quarter of the capacity at once, to amortize the cost over many changes.</summary>
    private void Trim(long now)
    {
        if (Moments.Count <= maxMoments)
            return;
        Advance(now);
        var kept = maxMoments * 3 / 4;
        if (Moments.Count > kept)
            LowerHorizon(Moments.Keys.Order().ElementAt(kept));
    }
}
