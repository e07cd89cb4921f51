namespace KvStore.Backups.Continuous;

/// <summary>The chunks of one run, in one index page, that cannot be read.</summary>
/// <param name="Run">The id of the run.</param>
/// <param name="Page">The page.</param>
/// <param name="After">The run's last seal before the hole, if it is known.</param>
/// <param name="Name">The first damaged object: a chunk, or the page itself.</param>
/// <param name="Problem">That object's problem.</param>
internal sealed record LogHole(long Run, long Page, Moment? After, string Name, string Problem)
{
    /// <summary>The last sequence number that may be lost.</summary>
    public ulong Through { get; init; } = ulong.MaxValue;
}
