namespace KvStore.Redis.Commands.Copies;

/// <summary>What the caller of a <see cref="CopyEvaluation"/> does next.</summary>
internal abstract record CopyStep
{
    private CopyStep()
    {
    }

    /// <summary>Fetches what is missing, and continues.</summary>
    public sealed record Fetch : CopyStep;

    /// <summary>Starts again with new copies.</summary>
    public sealed record Restart : CopyStep;

    public sealed record LacksMemory : CopyStep;

    /// <summary>Reports an exceeded limit.</summary>
    public sealed record Refuse(Reply.Error Error) : CopyStep;

    /// <summary>Commits the results. A part replies nil if one of its keys has changed.</summary>
    /// <param name="Writes">The parts that change keys.</param>
    /// <param name="Checks">The other parts, which run while the first ones are reserved.</param>
    /// <param name="Bytes">Their approximate size.</param>
    public sealed record Commit(List<CopyPart> Writes, List<CopyPart> Checks, long Bytes) : CopyStep;
}
