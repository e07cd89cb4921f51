namespace KvStore.Node.Repair;

/// <summary>The progress of a node's scrub, and of the steps that follow a requested one.</summary>
internal sealed record RepairProgress(RepairProgress.Step Current)
{
    public static readonly RepairProgress Idle = new(Step.Idle);

    /// <summary>The lower-case names are part of the HTTP API.</summary>
    public enum Step
    {
        Idle,
        Scrubbing,
        Healing,
        Verifying,
    }

    public long ScrubbedBytes { get; init; }

    public long RemainingBytes { get; init; }

    public int SoundLogs { get; init; }

    /// <summary>The logs that differ, or whose members did not all reply.</summary>
    public int UnverifiedLogs { get; init; }

    public int RemainingLogs { get; init; }
}
