namespace KvStore.Core.Handoff;

/// <summary>Limits on the speed of a ring change.</summary>
internal sealed record MoveOptions
{
    /// <summary>The maximum number of partitions that move concurrently.</summary>
    public int MaxMoving { get; init; } = 16;
}
