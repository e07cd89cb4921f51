namespace KvStore.Commands;

/// <summary>
/// Meters the work of a command, transaction or script on members and long strings, in the steps of
/// <see cref="Scripts.ScriptLimits.Steps"/>. The keys' partition is blocked while it runs. One owner; not thread-safe.
/// </summary>
internal sealed class WorkBudget
{
    public const int MaxSteps = 100_000_000;

    /// <summary>The cost of iterating over a member, looking one up, and writing or removing one.</summary>
    public const int Pass = 10, Search = 40, Write = 150;

    public static readonly Reply.Error OverBudget = new(
        "ERR", "that is too much work for one atomic operation; nothing was changed. Work on fewer members at a time.");

    private const int BytesPerStep = 16;

    /// <summary>These steps allocate a few megabytes at most.</summary>
    private const int StepsPerCheck = 200_000;

    private long _checkAt = StepsPerCheck;

    public long Steps { get; private set; }

    public long Limit { get; init; } = MaxSteps;

    /// <summary>Is asked regularly during long work, which ends if it returns true.</summary>
    public Func<bool>? IsMemoryShort { get; init; }

    /// <summary>Whether the work was ended for lack of memory. The caller discards its result.</summary>
    public bool LacksMemory { get; private set; }

    public bool IsOver => Steps > Limit || LacksMemory;

    /// <exception cref="RefusedException">The budget is exceeded.</exception>
    public void Spend(long steps, long bytes = 0)
    {
        Steps += steps + bytes / BytesPerStep;
        if (Steps >= _checkAt) (_checkAt, LacksMemory) = (Steps + StepsPerCheck, LacksMemory || IsMemoryShort?.Invoke() == true);
        if (IsOver) throw new RefusedException(OverBudget);
    }
}
