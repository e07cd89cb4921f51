using KvStore.Core.Health;

namespace KvStore.Core.Overload;

/// <summary>
/// Counts the requests that a node's ports have in flight, and adjusts their limit so that they finish within a target delay.
/// Owned by the node's admission gate; not thread-safe.
/// <para>Requests are counted in a young and an old generation. When the old one is dropped, its unfinished requests are
/// <em>stalled</em>: they wait for something other than capacity, such as a reserved key or an election.</para>
/// <para>Invariants: (1) a stalled request is neither load nor a sample of the delay, so one that is never answered leaks
/// nothing; (2) the limit is at least <see cref="Floor"/>, except while a replica lags.</para>
/// </summary>
/// <param name="timeout">The request timeout.</param>
/// <param name="ceiling">The highest limit, and the most unanswered requests at a peer that does not lag.</param>
internal sealed class AdmissionLimit(TimeSpan timeout, int ceiling)
{
    /// <summary>Fewer requests would make batches small.</summary>
    public const int Floor = 128;

    public const int Initial = 2 * Floor, WhileLagging = Floor / 2;

    private const int TargetsPerTimeout = 100, TargetsPerGeneration = 4;

    /// <summary>A write takes up to three round trips and syncs, also in an idle cluster.</summary>
    private const int Hops = 3;

    /// <summary>A replica lags when it is behind by this many times the limit.</summary>
    private const int LimitsBehind = 4;

    private const double MaxDecrease = 0.8, MaxIncrease = 1.25, Gain = 0.2, LateFactor = 1.5;

    /// <summary>A round of turns must end within the shortest wait, which is a fifth of the timeout.</summary>
    private const int RoundsPerTimeout = 8, MaxLimitsPerRound = 12;

    private readonly int _ceiling = Math.Max(Initial, ceiling);
    private Generation _young, _old;
    private Window _window;
    private TimeSpan _agesAt, _stalledAt, _neededAt;
    private int _limit = Initial, _stalled, _limitsPerRound = MaxLimitsPerRound / 2;
    private (long Older, long Last) _delays;
    private bool _isLagging, _isBraking;

    /// <summary>The factor by which distance raises the lower limits, because the same rate needs more in flight.</summary>
    private int _scale = 1;

    public int Limit => _isLagging ? _scale * WhileLagging : _isBraking ? Math.Max(_scale * Floor, (_limit + 1) / 2) : _limit;

    /// <summary>The number of requests that a round of turns may start.</summary>
    public int Round => _limitsPerRound * Limit;

    public int Load => _young.Open + _old.Open;

    /// <summary>The delay within which most requests should finish.</summary>
    public TimeSpan Target { get; private set; } = timeout / TargetsPerTimeout;

    public void OnSent(int count, TimeSpan now)
    {
        Advance(now);
        _young.Open += count;
        _window.Peak = Math.Max(_window.Peak, Load);
    }

    public void OnEnded(ReadOnlySpan<TimeSpan> sentAt, TimeSpan now)
    {
        var lateBefore = now - (Target * LateFactor);
        foreach (var sent in sentAt)
        {
            if (sent < _old.Since)
            {
                _stalled = Math.Max(0, _stalled - 1);
                continue;
            }
            ref var generation = ref sent < _young.Since ? ref _old : ref _young;
            generation.Open--;
            generation.Ended++;
            _window.Samples++;
            _window.Delays += now - sent;
            if (sent < lateBefore) _window.Late++;
        }
        _isBraking |= _window.IsLate;
        Advance(now);
    }

    /// <summary>Removes requests that were counted while they waited. That wait says nothing about capacity.</summary>
    public void OnWithdrawn(int count, TimeSpan sentAt)
    {
        if (sentAt < _old.Since) _stalled = Math.Max(0, _stalled - count);
        else if (sentAt < _young.Since) _old.Open -= count;
        else _young.Open -= count;
    }

    /// <summary>A quorum does not wait for the slowest replica, so the delay of requests does not show that it lags.</summary>
    public Pressure OnReplicas(in ReplicaLag replicas)
    {
        var target = (timeout / TargetsPerTimeout) + (Hops * replicas.Baseline);
        Target = (target < timeout / 5 ? target : timeout / 5) + replicas.Transit;
        _scale = Math.Min(_ceiling / Initial, 1 + (int)(replicas.Transit / (Hops * timeout / TargetsPerTimeout)));
        _limit = Math.Max(_limit, _scale * Floor);
        var seesLag = replicas.Delay > 3 * Target || replicas.Unanswered - _stalled > Math.Min(_ceiling, LimitsBehind * _limit);
        _isLagging = seesLag || replicas.IsReported;
        return new Pressure(IsLoaded: Load >= WhileLagging, seesLag);
    }

    public void Advance(TimeSpan now)
    {
        if (now >= _agesAt) Age(now);
        if (now - _window.Since >= Target) Adjust(now);
    }

    private void Age(TimeSpan now)
    {
        _agesAt = now + (TargetsPerGeneration * Target);
        if (now - _stalledAt > timeout) _stalled = 0;
        // Old requests that finish ahead of the young ones are in a queue, however long it is.
        if (_old.Open == 0 || _old.Ended <= _young.Ended)
        {
            if (_old.Open > 0)
            {
                _stalled += _old.Open;
                _stalledAt = now;
            }
            _old = _young;
            _young = new Generation { Since = now };
        }
        _old.Ended = _young.Ended = 0;
    }

    private void Adjust(TimeSpan now)
    {
        // The next load may consist of costlier requests.
        if (now - _neededAt > timeout) _limit = _scale * Initial;
        if (2 * _window.Peak >= _limit)
        {
            _neededAt = now;
            if (_window.Samples > 0) Follow(_window.Delays / _window.Samples);
        }
        _isBraking = _window.IsLate;
        _window = new Window { Since = now, Peak = Load };
    }

    /// <summary>
    /// Follows the median of three windows. One pause, such as a garbage collection, says nothing about capacity, and a limit
    /// that swings has both small batches and long delays. The root damps the change, whose effect shows only later.
    /// </summary>
    private void Follow(TimeSpan delay)
    {
        var (older, last) = _delays;
        _delays = (last, delay.Ticks);
        var median = Math.Max(1, Math.Clamp(delay.Ticks, Math.Min(older, last), Math.Max(older, last)));
        var factor = Math.Pow((double)(Target - (timeout / TargetsPerTimeout / 5)).Ticks / median, Gain);
        if (_isBraking) factor = Math.Min(factor, 1);
        _limit = Math.Clamp((int)Math.Round(_limit * Math.Clamp(factor, MaxDecrease, MaxIncrease)), _scale * Floor, _ceiling);
        _limitsPerRound = (int)Math.Clamp(timeout.Ticks / RoundsPerTimeout / median, 1, MaxLimitsPerRound);
    }

    /// <summary>The requests that were sent from a time on, and how many have ended since the last aging.</summary>
    private record struct Generation(TimeSpan Since, int Open, int Ended);

    private record struct Window(TimeSpan Since, int Peak, int Samples, TimeSpan Delays, int Late)
    {
        /// <summary>Requests pile up at a leader that slows down briefly, as in a compaction. The mean hides that.</summary>
        public readonly bool IsLate => Late >= Floor / 8 && 8 * Late > Samples;
    }
}
