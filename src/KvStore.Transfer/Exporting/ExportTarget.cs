using KvStore.Client;
using KvStore.Transfer.Following;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Exporting;

/// <summary>The two sides of an export to a Redis server, and the user's choices.</summary>
/// <param name="Client">The cluster.</param>
/// <param name="Server">The server.</param>
/// <param name="Rules">The keys, and what the user accepts.</param>
/// <param name="Timeout">The time for which the last steps wait out a failure.</param>
internal sealed record ExportTarget(KvClient Client, RedisAddress Server, FollowRules Rules, TimeSpan Timeout)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(200);

    public Outages Outages { get; } = new(Rules.Remark);

    /// <summary>Repeats work on Redis until no temporary failure interrupts it.</summary>
    /// <param name="part">The part of the export that waits.</param>
    /// <param name="work">The work, which blocks.</param>
    /// <param name="cancelled">Ends the attempts.</param>
    public async Task<T> Persist<T>(object part, Func<T> work, CancellationToken cancelled)
    {
        while (true)
        {
            try
            {
                var result = work();
                Outages.End(part);
                return result;
            }
            catch (RedisException problem) when (problem.IsTemporary)
            {
                Outages.Report(part, problem.Message);
                await Task.Delay(RetryAfter, cancelled);
            }
        }
    }
}
