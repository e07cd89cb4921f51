namespace KvStore.Core.Health;

/// <summary>
/// The evidence about one node, and the verdict on it. A node's <em>delay</em> is the larger of its storage delay and the time by
/// which its unanswered probe exceeds the link's normal round trip. Owned by a <see cref="HealthTable"/>; not thread-safe.
/// <para>Invariant: a slow node becomes healthy only after a period without bad evidence, which doubles with each
/// relapse.</para>
/// </summary>
/// <param name="process">The node's process id.</param>
/// <param name="slowAfter">The delay at which a node is slow. A tenth of it makes the node late.</param>
internal sealed class NodeHealth(ulong process, TimeSpan slowAfter)
{
    public static readonly TimeSpan MinRecovery = TimeSpan.FromSeconds(5);
    public static readonly TimeSpan MaxRecovery = TimeSpan.FromSeconds(80);

    /// <summary>A node that becomes slow again within this time has relapsed.</summary>
    public static readonly TimeSpan RelapseWindow = TimeSpan.FromMinutes(5);

    /// <summary>The share of recent time for which a node may be late.</summary>
    private const double MaxLateShare = 0.2;

    /// <summary>How many times worse than the other nodes a node must be, so that a general overload marks no node.</summary>
    private const int OutlierFactor = 4;

    /// <summary>
    /// How many times longer a pause may be while clients already wait for admission. A failover would then add elections and
    /// repeated requests to the overload.
    /// </summary>
    private const int OverloadFactor = 6;

    /// <summary>The normal round trip is the shortest of the current and the previous period of this length.</summary>
    private static readonly TimeSpan RoundTripPeriod = TimeSpan.FromMinutes(5);

    /// <summary>The same for a write to disk, whose speed changes more often.</summary>
    private static readonly TimeSpan WritePeriod = TimeSpan.FromSeconds(30);

    /// <summary>The interval at which an unanswered probe is repeated, because it may have been lost.</summary>
    private static readonly TimeSpan ProbeRetry = TimeSpan.FromMilliseconds(500);

    /// <summary>Longer than the time for which a leader without a term relies on the others' last replies.</summary>
    private static readonly TimeSpan MinLostAfter = TimeSpan.FromSeconds(1.5);

    private readonly RecentMinimum _roundTrip = new(RoundTripPeriod), _write = new(WritePeriod);
    private TimeSpan? _unansweredSince;
    private TimeSpan _probedAt;
    private TimeSpan _watchedUntil;
    private TimeSpan _recovery = MinRecovery;
    private TimeSpan _recoversAt;
    private TimeSpan? _recoveredAt;
    private TimeSpan _delay;
    private SlowReason _cause;

    public ulong Process => process;

    public SlowReason Reason { get; private set; }

    public StorageHealth Storage { get; set; }

    /// <summary>The share of recent time, between 0 and 1, for which the node was late.</summary>
    public double LateShare { get; private set; }

    /// <summary>
    /// Like <see cref="LateShare"/>, over ten times as long, and without the time for which the node was slow. It shows a lasting
    /// overload, in which <see cref="LateShare"/> varies widely by chance.
    /// </summary>
    public double UsualLateShare { get; private set; }

    /// <summary>The highest recent delay. It decays over time.</summary>
    public TimeSpan PeakDelay { get; private set; }

    /// <summary>Measures the link to a node in another site; null for any other node.</summary>
    public DistanceMeter? Distance { get; set; }

    private bool HasRoundTrip => Distance?.Value.IsKnown ?? _roundTrip.IsKnown;

    /// <summary>The normal round trip. Until it is known, it is zero within a site, and the limit between sites.</summary>
    public TimeSpan RoundTrip => Distance?.Value.Allowance ?? _roundTrip.Value;

    /// <summary>The part of the <see cref="Margin"/> that recent pauses needed. A probe sees half a pause on average.</summary>
    public TimeSpan UsedMargin => 2 * Distance?.Spread is { } pause && pause < Margin ? pause : Margin;

    /// <summary>How much longer than a node in this site the node can pause without being late.</summary>
    private TimeSpan Margin => Distance?.Value is { IsKnown: true } link ? link.Jitter + (link.Allowance / 2) : TimeSpan.Zero;

    private TimeSpan Transit => Distance?.Value.Allowance ?? TimeSpan.Zero;

    private TimeSpan LateAfter => (slowAfter / 10) + (RoundTrip / 2);

    /// <summary>The time constant with which old evidence fades. A distant node gives fewer samples.</summary>
    private TimeSpan Memory => 4 * (slowAfter + Transit);

    private TimeSpan LongMemory => 10 * Memory;

    /// <param name="unanswered">The number of unanswered requests.</param>
    /// <param name="oldest">The age of the oldest of them.</param>
    public ReplicaLag LagWith(int unanswered, TimeSpan oldest = default)
    {
        if (Reason != SlowReason.None) return default;
        // The requests of the last round trip are traveling, not waiting.
        if (Distance is not null) unanswered = oldest > Transit ? (int)(unanswered * (1 - (Transit / oldest))) : 0;
        return new ReplicaLag(RoundTrip - Transit + _write.Value, _delay, unanswered);
    }

    /// <summary>Whether a probe is so late that the node would be slow if the others replied.</summary>
    public bool IsSilent(TimeSpan now) => now - _unansweredSince >= slowAfter + (2 * RoundTrip);

    /// <summary>Whether the verdict may change without any new request.</summary>
    public bool IsWatched(TimeSpan now) => Reason != SlowReason.None || _unansweredSince is not null || now < _watchedUntil;

    /// <summary>Whether a probe is long overdue, however the other nodes do. Unlike slowness, this ends with a reply.</summary>
    public bool IsLongSilent(TimeSpan now) => now - _unansweredSince >= 4 * (slowAfter + RoundTrip);

    /// <summary>Whether a node in another site counts as unreachable, although its heartbeats are not overdue yet.</summary>
    public bool IsLost(TimeSpan now) => Distance is not null && IsLongSilent(now) && now - _unansweredSince >= MinLostAfter;

    /// <summary>Whether the node was late recently, and is not slow yet.</summary>
    public bool IsSuspect(TimeSpan now) => Reason == SlowReason.None && now < _watchedUntil;

    /// <summary>Returns whether to send a probe now.</summary>
    /// <param name="peer">The state of the link.</param>
    /// <param name="isReference">Whether another node is suspect, and must be compared with this one.</param>
    /// <param name="measureEvery">The longest interval between probes of a node in another site.</param>
    /// <param name="now">The monotonic clock.</param>
    public bool TakeProbe(in PeerActivity peer, bool isReference, TimeSpan measureEvery, TimeSpan now)
    {
        var isOverdue = now - peer.OldestRequestAt > RoundTrip + LateAfter;
        var interval = _unansweredSince is not null ? ProbeRetry + Transit
            : Reason != SlowReason.None ? slowAfter / 4
            : isOverdue || peer.HasRefused || !HasRoundTrip || IsSuspect(now) ? TimeSpan.Zero
            : isReference ? slowAfter / 4
            : Distance is not null ? measureEvery
            : TimeSpan.MaxValue;
        if (now - _probedAt < interval) return false;
        _probedAt = now;
        _unansweredSince ??= now;
        return true;
    }

    public void OnProbeReply(TimeSpan sentAt, StorageHealth storage, TimeSpan now)
    {
        // Otherwise a late reply would pass for a prompt reply to the repeated probe.
        var awaitsRepeat = Distance is not null && _unansweredSince is not null && sentAt < _probedAt;
        Storage = storage;
        _unansweredSince = awaitsRepeat ? _probedAt : null;
        // A damaged node also reports without a probe.
        if (storage.IsDamaged) return;
        _roundTrip.Add(now - sentAt, now);
        Distance?.Add(now - sentAt, now);
    }

    /// <summary>Restarts the wait for a probe, because this node was paused itself and may not have read the reply.</summary>
    public void OnLocalPause(TimeSpan now)
    {
        if (_unansweredSince is not null) _unansweredSince = now;
    }

    /// <summary>Discards the evidence about an unreachable node. If it was slow, its recovery starts when it returns.</summary>
    public void OnUnreachable(TimeSpan now)
    {
        _unansweredSince = null;
        Storage = default;
        LateShare = 0;
        PeakDelay = TimeSpan.Zero;
        _recoversAt = now + _recovery;
    }

    /// <summary>Updates the averages with the current delay.</summary>
    /// <param name="elapsed">The time since the last tick.</param>
    /// <param name="observed">The part of it to which the current delay applies.</param>
    /// <param name="typicalWrite">The duration of a write on the other nodes. A comparable one is no delay.</param>
    /// <param name="typicalMargin">The median <see cref="UsedMargin"/> of the peers.</param>
    /// <param name="now">The monotonic clock.</param>
    public void Measure(TimeSpan elapsed, TimeSpan observed, TimeSpan typicalWrite, TimeSpan typicalMargin, TimeSpan now)
    {
        var storage = Storage.WriteDelay < OutlierFactor * typicalWrite ? Storage with { WriteDelay = default } : Storage;
        if (Storage.RecentWrite > TimeSpan.Zero) _write.Add(Storage.RecentWrite, now);
        var silence = now - _unansweredSince - RoundTrip ?? TimeSpan.Zero;
        var decay = Math.Exp(-elapsed / Memory);
        _delay = silence > storage.Delay ? silence : storage.Delay;
        LateShare *= decay;
        UsualLateShare *= Math.Exp(-elapsed / LongMemory);
        PeakDelay = _delay > PeakDelay * decay ? _delay : PeakDelay * decay;
        if (_delay <= LateAfter && !Storage.IsFull && !Storage.IsDamaged) return;
        // A pause that is tolerated in more distant peers must not count here, or an overload would single out the nearest.
        var isExcused = _delay > LateAfter && storage.Delay <= LateAfter && silence <= LateAfter + typicalMargin - Margin;
        if (isExcused) observed = TimeSpan.Zero;
        LateShare += 1 - Math.Exp(-observed / Memory);
        if (Reason == SlowReason.None) UsualLateShare += 1 - Math.Exp(-observed / LongMemory);
        _watchedUntil = now + Memory;
        _cause = Storage.IsFull ? SlowReason.DiskFull
            : Storage.IsDamaged ? SlowReason.Damaged
            : silence > storage.Delay ? (silence >= slowAfter / 2 ? SlowReason.NoReply : SlowReason.SlowReplies)
            : storage.WriteDelay >= storage.ReadDelay ? SlowReason.SlowWrites
            : SlowReason.SlowReads;
    }

    /// <summary>Updates the verdict.</summary>
    /// <param name="others">The nodes with which it is compared.</param>
    /// <param name="overloadedFor">The time for which this node's clients have been waiting for admission.</param>
    /// <param name="now">The monotonic clock.</param>
    public void Judge(in HealthBaseline others, TimeSpan overloadedFor, TimeSpan now)
    {
        // A silent node makes clients wait too. Only an overload that began before its delay excuses it.
        var isBusy = Reason == SlowReason.None && overloadedFor > _delay + slowAfter;
        var delay = isBusy && _delay < OverloadFactor * slowAfter ? TimeSpan.Zero : _delay;
        var lateShare = isBusy ? Math.Min(LateShare, 2 * UsualLateShare) : LateShare;

        // A slow node must do clearly better than the limits to recover.
        var limit = Reason == SlowReason.None ? 1 : 0.5;
        // An overload stretches every pause, such as a garbage collection.
        var maxDelay = (slowAfter * (1 + others.UsualLateShare)) + RoundTrip;
        var maxLateShare = (limit * MaxLateShare) + (2 * Math.Max(others.LateShare, others.UsualLateShare));
        var isBad = Storage.IsFull || Storage.IsDamaged
            || (delay >= limit * maxDelay && delay >= OutlierFactor * others.PeakDelay)
            // On the minority side of a network partition, most nodes are silent.
            || (delay >= 3 * (slowAfter + RoundTrip) && delay >= OutlierFactor * others.FastestReply)
            || (lateShare >= maxLateShare && lateShare >= OutlierFactor * others.LateShare);
        if (isBad)
        {
            if (Reason == SlowReason.None)
                _recovery = !(now - _recoveredAt < RelapseWindow) ? MinRecovery
                    : 2 * _recovery < MaxRecovery ? 2 * _recovery
                    : MaxRecovery;
            // A node that keeps stalling alternates between these two, and is reported once.
            if ((Reason, _cause) is not (SlowReason.NoReply, SlowReason.SlowReplies)) Reason = _cause;
            _recoversAt = now + _recovery;
        }
        else if (Reason != SlowReason.None && now >= _recoversAt)
        {
            Reason = SlowReason.None;
            _recoveredAt = now;
        }
    }
}

/// <summary>The state of the other nodes, with which one node is compared.</summary>
/// <param name="LateShare">The median of <see cref="NodeHealth.LateShare"/>.</param>
/// <param name="UsualLateShare">The median of <see cref="NodeHealth.UsualLateShare"/>.</param>
/// <param name="PeakDelay">The median of <see cref="NodeHealth.PeakDelay"/>.</param>
/// <param name="FastestReply">The shortest time in which one of them replies.</param>
internal readonly record struct HealthBaseline(double LateShare, double UsualLateShare, TimeSpan PeakDelay, TimeSpan FastestReply)
{
    private const int MaxOnStack = 128;

    /// <param name="others">At least one node.</param>
    public static HealthBaseline Of(IReadOnlyList<NodeHealth> others) => new(
        Median(others, static other => other.LateShare), Median(others, static other => other.UsualLateShare),
        Median(others, static other => other.PeakDelay), others.Min(static other => other.PeakDelay + other.RoundTrip));

    /// <summary>This runs for every watched node at every tick, so it does not allocate.</summary>
    private static T Median<T>(IReadOnlyList<NodeHealth> nodes, Func<NodeHealth, T> figure) where T : unmanaged, IComparable<T>
    {
        var figures = nodes.Count <= MaxOnStack ? stackalloc T[nodes.Count] : new T[nodes.Count];
        for (var i = 0; i < figures.Length; i++) figures[i] = figure(nodes[i]);
        figures.Sort();
        return figures[figures.Length / 2];
    }
}
