using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Clocks;
using KvStore.Core.PubSub;
using KvStore.Core.SizeLimits;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands;

/// <summary>The inputs of a command other than its arguments and its keys' values.</summary>
/// <param name="Now">The time in Unix milliseconds, constant for the whole command.</param>
/// <param name="Random">A random seed, new for each command.</param>
/// <param name="MaxValueBytes">The maximum size of a value, in bytes.</param>
/// <param name="Clock">A monotonic clock, used only to abort a late command or a script, which then changes nothing.</param>
internal readonly record struct CommandContext(long Now, ulong Random, int MaxValueBytes, Func<TimeSpan>? Clock = null)
{
    /// <summary>The time that the clocks of a majority of the keys' primaries have reached.</summary>
    public MajorityTime Majority { get; init; }

    /// <summary>
    /// The cutoff for treating a value as expired. New TTLs start at <see cref="Now"/>, which is never earlier.
    /// </summary>
    public long ExpiryTime => Majority.ExpiryTime(Now);

    /// <summary>Reads the thread's processor time, which limits a script. If null, <see cref="Clock"/> does.</summary>
    public Func<TimeSpan>? ProcessorTime { get; init; }

    /// <summary>The node's scan cursors. If null, a scan of an object returns a single page.</summary>
    public MemberCursors? Cursors { get; init; }

    /// <summary>Counts the subscriptions that receive a channel's messages, for PUBLISH in a script. If null, none do.</summary>
    public Func<Topic, long>? ReceiversOf { get; init; }

    /// <summary>Whether a script is refused PUBLISH on the <see cref="SentinelChannels"/>.</summary>
    public bool ReservesSentinelChannels { get; init; }

    /// <summary>The leader's counts of uses, for OBJECT FREQ; null unless the bucket evicts by them.</summary>
    public FrequentUse? Frequencies { get; init; }

    /// <summary>Shared by the commands of a transaction or a script; null for a command by itself.</summary>
    internal WorkBudget? Work { get; init; }

    /// <summary>The number of the keys' database, or 0 in a bucket without databases.</summary>
    public int Database { get; init; }

    /// <summary>
    /// Zero unless another leader may be writing the same keys, as during a network partition. The number then identifies the
    /// node, so that the two generate different stream IDs.
    /// </summary>
    public uint IsolatedWriter { get; init; }

    /// <summary>Whether the leader reaches no majority of the primaries, which may have changed the keys since.</summary>
    public bool IsCutOff { get; init; }

    /// <summary>The placement of the keys' bucket, which determines the undeclared keys that a command may use.</summary>
    public KeyPlacement Placement { get; init; }

    /// <summary>The caller's rights to undeclared keys and to channels, in any bucket. Null if it has all.</summary>
    public Rights? Rights { get; init; }

    /// <summary>Whether to fill <see cref="CommandEffects.Commands"/>.</summary>
    public bool RecordsChanges { get; init; }

    /// <summary>Whether the transaction is committed already, so that its watched keys are not checked again.</summary>
    public bool IsCommitted { get; init; }
}
