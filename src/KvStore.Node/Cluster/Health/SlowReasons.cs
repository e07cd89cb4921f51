using KvStore.Core.Health;

namespace KvStore.Node.Health;

/// <summary>Describes a <see cref="SlowReason"/> to operators.</summary>
internal static class SlowReasons
{
    /// <summary>Returns the name in metrics and JSON, which must not change.</summary>
    public static string Label(this SlowReason reason) => reason switch
    {
        SlowReason.NoReply => "no_reply",
        SlowReason.SlowReplies => "slow_replies",
        SlowReason.SlowWrites => "slow_writes",
        SlowReason.SlowReads => "slow_reads",
        SlowReason.DiskFull => "disk_full",
        SlowReason.Damaged => "damaged",
        _ => throw new ArgumentOutOfRangeException(nameof(reason)),
    };

    /// <summary>Returns a clause that completes "The node is slow: ...".</summary>
    public static string Describe(this SlowReason reason) => reason switch
    {
        SlowReason.NoReply => "it does not reply in time",
        SlowReason.SlowReplies => "it often replies late",
        SlowReason.SlowWrites => "its disk writes are slow",
        SlowReason.SlowReads => "its disk reads are slow",
        SlowReason.DiskFull => "its disk is full",
        SlowReason.Damaged => "it is healing damaged data",
        _ => throw new ArgumentOutOfRangeException(nameof(reason)),
    };
}
