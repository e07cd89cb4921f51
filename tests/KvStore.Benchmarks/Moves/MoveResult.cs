namespace KvStore.Benchmarks.Moves;

/// <summary>The figures of one <see cref="MoveRun"/>.</summary>
/// <param name="Bytes">The size of the tables that move.</param>
/// <param name="CopySeconds">The time that cp and sync take for that many bytes of tables.</param>
/// <param name="Before">The period in which only the load ran; null without a load.</param>
internal sealed record MoveResult(
    IDataSet Data, MoveCase Case, long Bytes, double CopySeconds, IReadOnlyList<MovePeriod> Periods, MovePeriod? Before,
    MovePeriod Move)
{
    /// <summary>Writes per second.</summary>
    public double Rate { get; init; }

    /// <summary>NaN for a replacement, and infinity if the space was not freed in time.</summary>
    public double FreedSeconds { get; init; }

    /// <summary>Returns a period's p99 as a multiple of that before the change; NaN without a load.</summary>
    public double SlowdownIn(MovePeriod period) => period.P99 / (Before?.P99 ?? double.NaN);
}
