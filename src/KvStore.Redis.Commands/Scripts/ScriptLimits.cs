using System.Diagnostics;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Commands.Scripts;

/// <summary>
/// The resource limits of a script. They are not configurable, because a script must have the same outcome on every node.
/// </summary>
internal static class ScriptLimits
{
    /// <summary>
    /// The limit on Lua instructions and equivalent work: about a quarter of a second, during which the keys' partition is
    /// blocked.
    /// </summary>
    public const int Steps = 20_000_000;

    /// <summary>The limit on processor time, for steps that take far longer than usual.</summary>
    public const int Milliseconds = 1000;

    /// <summary>What each key beyond those that a command can declare adds to both limits, for the calls on it.</summary>
    public const int StepsPerKey = 400, MicrosecondsPerKey = 30;

    /// <summary>The memory limit, including uncollected garbage.</summary>
    public const int MemoryBytes = 64 * MiB;

    public const int SourceBytes = 256 * 1024;

    /// <summary>The maximum number of "and", "or", "elseif", "break" and "%" tokens in a source.</summary>
    public const int Branches = 10_000;

    /// <summary>The maximum size of a reply, counting 32 bytes per item.</summary>
    public const int AnswerBytes = 8 * MiB;

    /// <summary>The maximum nesting of tables in a reply. It leaves room for a transaction's enclosing list.</summary>
    public const int Depth = CommandLimits.MaxDepth - 4;

    /// <summary>The maximum nesting of repetitions and captures in a pattern, each of which uses the thread's stack.</summary>
    public const int PatternDepth = 200;

    private const int MiB = 1024 * 1024;

    internal static Reply.Error Explain(ScriptLimit limit) => new("ERR", limit switch
    {
        ScriptLimit.Time =>
            $"the script ran too long (the limit is {Steps} steps, or {Milliseconds} ms of processor time); "
            + "nothing was changed, do less in one script",
        ScriptLimit.Memory =>
            $"the script took too much memory (the limit is {MemoryBytes / MiB} MiB); nothing was changed, do less in one script",
        ScriptLimit.Answer =>
            $"the script's reply is too large (the limit is {AnswerBytes / MiB} MiB, {Depth} tables deep); "
            + "nothing was changed, return less",
        ScriptLimit.Keys => KeyLimits.TooManyUsed.Text,
        _ => throw new UnreachableException(),
    });
}

internal enum ScriptLimit
{
    None,
    Time,
    Memory,
    Answer,
    Keys,
}
