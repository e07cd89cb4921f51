namespace KvStore.Core.Paxos;

/// <summary>
/// The pauses of one proposer between lost rounds. Competing proposers make progress only if one pauses for a whole round of the
/// other, so the pauses grow beyond <see cref="PaxosOptions.BackoffMax"/> when the lost rounds were slow. Not thread-safe.
/// </summary>
internal sealed class RoundBackoff(PaxosOptions options)
{
    private const int MaxDoublings = 4;

    private int _slowLosses;

    /// <summary>Rounds lost since <see cref="Reset"/>.</summary>
    public int Losses { get; private set; }

    /// <summary>Counts a lost round and returns the pause before the next one.</summary>
    public TimeSpan After<TValue>(PaxosRound<TValue> lost, ulong random)
        where TValue : class
    {
        var pause = options.Backoff(Losses++, random);
        // The first rival may be a former leader that has stopped.
        if (!lost.IsOverdue || !lost.HasRival || _slowLosses++ == 0)
            return pause;
        var longest = options.RoundTimeout.Ticks << Math.Min(_slowLosses - 1, MaxDoublings);
        return pause + TimeSpan.FromTicks((long)(random % (ulong)longest));
    }

    public void Reset()
    {
        Losses = 0;
        _slowLosses = 0;
    }
}
