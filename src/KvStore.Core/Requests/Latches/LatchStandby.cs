using static KvStore.Core.Latches.LatchClaim;

namespace KvStore.Core.Latches;

/// <summary>
/// Spares pipelines the round trip to a distant node that has no clients. That node reports that it is <em>idle</em>, and the
/// others no longer wait for its grants (<see cref="IdlePeers"/>). Its next request <em>wakes</em> it with a claim without keys,
/// whose grants arrive behind all claims that have not waited for it. Not thread-safe.
/// <para>Invariant: from a report of being idle until those grants, the table has no other claim of this node.</para>
/// </summary>
internal sealed class LatchStandby(LatchTable table) : ILatchHolder
{
    /// <summary>A node may become idle after this time without a request.</summary>
    public static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(2);

    private readonly List<(Source Kind, LatchKey[] Keys, ILatchHolder Holder)> _deferred = [];
    private TimeSpan _usedAt;
    private bool _isIdle;

    /// <summary>Whether requests may use the table.</summary>
    public bool IsAwake => !_isIdle && _deferred.Count == 0;

    public void OnUsed(TimeSpan now) => _usedAt = now;

    /// <summary>Becomes idle if it may. Returns the table's logical time if it is idle, and otherwise 0.</summary>
    public ulong ReportIdle(TimeSpan now)
    {
        var isUnused = now - _usedAt >= IdleAfter && !table.HasOwnClaims;
        if (isUnused && IsAwake) _isIdle = true;
        return _isIdle ? table.Clock : 0;
    }

    /// <summary>Returns false if a request may use the table. Otherwise <see cref="Resume"/> will pass it on.</summary>
    public bool TryDefer(Source kind, ReadOnlySpan<LatchKey> keys, ILatchHolder holder, TimeSpan now)
    {
        OnUsed(now);
        if (IsAwake) return false;
        if (_isIdle) table.AddRun([], this, now);
        _isIdle = false;
        _deferred.Add((kind, keys.ToArray(), holder));
        return true;
    }

    /// <summary>Call it before the holders of <see cref="LatchTable.Granted"/> are told.</summary>
    public void Resume(TimeSpan now)
    {
        var index = table.Granted.FindIndex(granted => granted.Holders[0] == this);
        if (index < 0) return;
        var waking = table.Granted[index].Claim;
        table.Granted.RemoveAt(index);
        table.Release(waking);
        foreach (var (kind, keys, holder) in _deferred)
        {
            if (kind == Source.Own) table.AddRun(keys, holder, now);
            else if (kind == Source.Barrier && table.TryPass(keys, holder, now)) table.Granted.Add((waking, [holder]));
            else if (kind == Source.Lone && table.AddLone(keys, holder, now) is { } claim) table.Granted.Add((claim, [holder]));
        }

        _deferred.Clear();
    }

    void ILatchHolder.OnLatched(LatchClaim claim, IReadOnlyList<ILatchHolder> holders) =>
        throw new InvariantViolationException("Resume takes the claim that wakes a node before any holder is told.");
}
