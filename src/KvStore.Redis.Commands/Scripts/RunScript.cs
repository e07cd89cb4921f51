using KvStore.Redis.Commands.Scripts.Lua;

namespace KvStore.Redis.Commands.Scripts;

/// <summary>
/// Runs a script or a function. One that reaches a limit changes nothing; one that fails keeps what it has written, as in Redis.
/// </summary>
internal sealed record RunScript(
    ScriptSource Source, ReadOnlyMemory<byte> Function, IReadOnlyList<ReadOnlyMemory<byte>> KeyArguments,
    IReadOnlyList<ReadOnlyMemory<byte>> Arguments, bool OnlyReads)
    : MultiKeyCommand
{
    /// <summary>Programs pass an empty string in KEYS in place of a key that they do not need.</summary>
    public override IReadOnlyList<ReadOnlyMemory<byte>> Keys { get; } =
        KeyArguments.Any(static key => key.IsEmpty) ? [.. KeyArguments.Where(static key => !key.IsEmpty)] : KeyArguments;

    /// <summary>Whether any reply but an error is wrapped in a list, followed by the undeclared keys that it has read.</summary>
    public bool ListsReads { get; init; }

    public override AccessMode Access => OnlyReads ? AccessMode.Reads : AccessMode.Updates;

    public override Reply Run(KeyValues keys, CommandContext at)
    {
        if (LuaVmPool.Missing is { } missing) return missing;
        if (keys.Effort.IsOver) return ScriptLimits.Explain(ScriptLimit.Time);
        var draft = keys.Draft();
        var calls = new ScriptCalls(draft, Keys, at, OnlyReads)
        {
            KeysRead = ListsReads ? new(BytesComparer.Instance) : null,
        };
        var (reply, reached) = LuaVmPool.Use(machine => machine.Run(this, calls, keys.Effort, keys.Work, at));
        if (reached != ScriptLimit.None) return ScriptLimits.Explain(reached);
        keys.Keep(draft);
        keys.ScriptNeedsRoom |= NeedsRoom(calls);
        if (calls.KeysRead is not { } read || reply is Reply.Error) return reply;
        return new Reply.List([reply, .. read.Except(Keys, BytesComparer.Instance).Select(static key => new Reply.Bytes(key))]);
    }

    /// <summary>As in Redis, its flags decide if the script has a shebang, and otherwise its first write does.</summary>
    private bool NeedsRoom(ScriptCalls calls)
    {
        if (Source.HeadLength == 0) return calls.FirstWriteNeedsRoom == true;
        return !Source.AllowsOom && !calls.FunctionAllowsOom;
    }
}
