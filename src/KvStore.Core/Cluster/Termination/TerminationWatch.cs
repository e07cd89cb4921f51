using static KvStore.Core.Termination.TerminationStep;

namespace KvStore.Core.Termination;

/// <summary>
/// Applies the <see cref="TerminationPolicy"/> to a series of reads of the StatefulSet, which may fail. They fail for good once
/// the pod's token expires, because the kubelet does not renew that of a terminating pod. Not thread-safe.
/// <para>Invariant: a node whose pod was last seen as scaled away does not take a failed read for a restart.</para>
/// </summary>
internal sealed class TerminationWatch
{
    /// <summary>An API server can refuse valid tokens for a moment, such as while it starts.</summary>
    private static readonly TimeSpan MinRefusal = TimeSpan.FromSeconds(10);

    private StatefulSetState? _last;
    private TimeSpan _readAt;
    private TimeSpan? _failingSince;
    private TimeSpan? _refusedSince;
    private TimeSpan? _sparedSince;

    /// <summary>Whether the last read has failed.</summary>
    public bool IsFailing => _failingSince is not null;

    public TerminationStep OnRead(TerminationPolicy policy, StatefulSetState set, TimeSpan now)
    {
        _last = set;
        _readAt = now;
        _failingSince = null;
        _refusedSince = null;
        _sparedSince = null;
        return policy.Decide(set);
    }

    public TerminationStep OnFailure(TerminationPolicy policy, ApiFailure failure, TimeSpan now)
    {
        _failingSince ??= now;
        _refusedSince = failure == ApiFailure.TokenRefused ? _refusedSince ?? now : null;
        _sparedSince = policy.CanBeSpared ? _sparedSince ?? now : null;
        if (failure == ApiFailure.NotFound) return new Stop("its StatefulSet has been deleted");
        if (now - _refusedSince >= MinRefusal) return new Stop("its service account has been deleted");

        if (_last is not null)
        {
            // The ordinals and the grace period still hold. The other pods may have restarted, so their order does not.
            var remembered = policy.Decide(_last with { Now = _last.Now + (now - _readAt) });
            if (_last.IsScaledAway(policy.Ordinal) || remembered is Stop { IsForced: true }) return remembered;
        }
        return policy.DecideWithoutApi(now - _failingSince.Value, sparedFor: now - _sparedSince ?? TimeSpan.Zero);
    }
}

/// <summary>Why the StatefulSet could not be read.</summary>
internal enum ApiFailure
{
    /// <summary>The cause says nothing about the cluster, such as a timeout, a missing right or an expired token.</summary>
    Unavailable,

    /// <summary>A token that has not expired was refused, as it is after the deletion of its service account.</summary>
    TokenRefused,

    /// <summary>The StatefulSet or its namespace does not exist.</summary>
    NotFound,
}
