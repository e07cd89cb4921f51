namespace KvStore.Backups.Continuous;

/// <summary>
/// Decides which times a follower may report to the nodes, and tells the operator which ones damage has taken away. Only the
/// rounds call it.
/// </summary>
internal sealed class IntactTimes(FollowOptions options)
{
    private HashSet<long> _announcedEnds = [];
    private bool _wasPresentDamaged;

    /// <summary>Returns the last intact interval, or null if the nodes should keep what they know.</summary>
    /// <param name="catalog">The committed catalog.</param>
    /// <param name="damage">The result of the last check, or null if there is none.</param>
    public RestorableInterval? Update(Catalog catalog, ArchiveDamage? damage)
    {
        if (damage is null || catalog.Intervals.Count == 0) return null;
        var times = CheckedTimes.Of(catalog, damage);
        var last = times.Intact is [.., var newest] ? newest : null;
        Announce(times.Damaged, last, isPresentDamaged: last?.To != catalog.LastRestorable);
        return last ?? RestorableInterval.Withdrawn;
    }

    private void Announce(IReadOnlyList<RestorableInterval> damaged, RestorableInterval? last, bool isPresentDamaged)
    {
        var ended = damaged.SkipLast(isPresentDamaged ? 1 : 0).ToList();
        var news = ended.FindAll(one => !_announcedEnds.Contains(one.To.Stamp));
        foreach (var period in news)
            options.Warn($"the times from {period.From.Time:u} to {period.To.Time:u} are lost, because files are damaged");
        if (isPresentDamaged && !_wasPresentDamaged)
            options.Warn($"the times from {damaged[^1].From.Time:u} on cannot be restored, until there is a new base");
        var isRepaired = !isPresentDamaged && (_wasPresentDamaged || news.Count > 0);
        if (isRepaired)
            options.Backup.Remark?.Invoke($"every time from {last!.From.Time.AddMilliseconds(999):u} on can be restored again");
        _announcedEnds = [.. ended.Select(one => one.To.Stamp)];
        _wasPresentDamaged = isPresentDamaged;
    }
}
