using System.Text;
using KvStore.Core.Identity;

namespace KvStore.Backups.Full;

/// <summary>The options of one backup run.</summary>
internal sealed record BackupOptions(TimeProvider Time)
{
    /// <summary>The rate limit for all nodes combined, or null for no limit.</summary>
    public long? BytesPerSecond { get; init; }

    /// <summary>Whether to save what is left if a partition has no complete copy, or may lack acknowledged writes.</summary>
    public bool AcceptsGaps { get; init; }

    /// <summary>Whether to trust the files already in the directory without reading them.</summary>
    public bool IsQuick { get; init; }

    /// <summary>Returns whether a stored file is known to be damaged, so that it is copied again.</summary>
    public Func<BackupFile, bool>? IsDamaged { get; init; }

    /// <summary>The name under which the nodes keep the checkpoints and logs.</summary>
    public string Reader { get; init; } = "backup";

    public LogUse LogUse { get; init; } = LogUse.Once;

    /// <summary>The nodes that take part in a cut, or null for all members.</summary>
    public IReadOnlyList<NodeId>? Nodes { get; init; }

    /// <summary>Null unless the backup is a follower's base.</summary>
    public FollowedTime? Followed { get; init; }

    /// <summary>Called when the logs up to the cut are stored, before the checkpoints are copied.</summary>
    public Action<ClusterCheckpoints>? OnCut { get; init; }

    /// <summary>The command that invokes kv, for messages.</summary>
    public string Kv { get; init; } = "kv";

    /// <summary>Receives the number of bytes stored so far and the total. May be called on any thread.</summary>
    public Action<long, long>? Progress { get; init; }

    /// <summary>Receives a message that explains why the backup is waiting.</summary>
    public Action<string>? Remark { get; init; }

    public static string ReaderOf(string destination) => Checksum.Of(Encoding.UTF8.GetBytes(destination))[..16];

    public Task Delay(TimeSpan delay, CancellationToken cancelled) => Task.Delay(delay, Time, cancelled);
}

/// <summary>What a follower knows about the cluster's time, so that the cut of a base agrees with those of the rounds.</summary>
/// <param name="Stamp">The stamp of the last round's cut.</param>
/// <param name="ClockOffset">How far the cluster's time is ahead of the follower's.</param>
internal sealed record FollowedTime(long Stamp, TimeSpan ClockOffset);
