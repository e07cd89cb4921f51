namespace KvStore.Backups.Full;

/// <summary>What a follower knows about the cluster's time, so that the cut of a base agrees with those of the rounds.</summary>
/// <param name="Stamp">The stamp of the last round's cut.</param>
/// <param name="ClockOffset">How far the cluster's time is ahead of the follower's.</param>
internal sealed record FollowedTime(long Stamp, TimeSpan ClockOffset);
