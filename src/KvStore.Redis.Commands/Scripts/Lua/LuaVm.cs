using System.Globalization;
using System.Resources;
using System.Runtime.InteropServices;
using System.Text;
using static KvStore.Redis.Commands.Scripts.Lua.LuaApi;

namespace KvStore.Redis.Commands.Scripts.Lua;

/// <summary>
/// A sandboxed Lua state and its compiled scripts. Used by one thread at a time, through <see cref="LuaVmPool"/>.
/// <para>Invariants: (1) a script sees no state from an earlier one; (2) a VM whose script was stopped is never reused.</para>
/// </summary>
internal sealed unsafe class LuaVm : IDisposable
{
    /// <summary>
    /// The fixed slots at the bottom of the stack: the compiled scripts, the libraries' shared table, and the function from
    /// run.lua.
    /// </summary>
    private const int CompiledSlot = 1, SharedSlot = 2, RunnerSlot = 3;

    private const int MaxScripts = 1000, MaxBytes = 4 * 1024 * 1024;

    private static readonly string[] Libraries =
        ["shared", "base", "string", "table", "math", "bit", "struct", "cjson", "cmsgpack", "redis", "run"];
    private static readonly ResourceManager Sources = new("KvStore.Redis.Commands.Scripts.Libraries", typeof(LuaVm).Assembly);

    private readonly Dictionary<ReadOnlyMemory<byte>, (int Position, byte[] Digest)> _compiled = new(BytesComparer.Instance);
    private readonly LuaMeter* _meter = (LuaMeter*)NativeMemory.AllocZeroed((nuint)sizeof(LuaMeter));
    private readonly nint _lua;
    private long _sourceBytes;

    public LuaVm()
    {
        _lua = LuaMeter.NewState(_meter);
        PushTable(_lua, 0, 0);
        HostFunctions.PushAll(_lua);
        Push(_lua, "callKey"u8);
        Conceal("__call"u8);
        Set(_lua, SharedSlot);
        Conceal("__mode"u8);
        Conceal("__len"u8);
        OpenLibraries(_lua);
        foreach (var name in Libraries)
        {
            SetTop(_lua, SharedSlot);
            var source = (byte[])Sources.GetObject(name, CultureInfo.InvariantCulture)!;
            Require(Load(_lua, source, source.Length, "=kv", "t"), name);
            PushCopy(_lua, SharedSlot);
            Require(Call(_lua, 1, 1), name);
        }
    }

    /// <summary>
    /// Whether the VM can be reused. After a large script Lua collects rarely, and the garbage could push the next script over
    /// its limit. An idle VM is not charged to any request, so it must be small.
    /// </summary>
    public bool IsWorthKeeping =>
        _meter->Reached == ScriptLimit.None && _compiled.Count < MaxScripts && _meter->PeakBytes + _sourceBytes < MaxBytes;

    /// <summary>Pushes the runner and the compiled script, or returns the compile error.</summary>
    public Reply.Error? Compile(ScriptSource source, out byte[] digest)
    {
        SetTop(_lua, RunnerSlot);
        digest = [];
        if (!_compiled.TryGetValue(source.Text, out var known))
        {
            var (name, what) = source.Library is null
                ? ("@user_script", "script (new function)")
                : ("@user_function", "function");
            if (Lua51Rewriter.Compile(_lua, source.Body, name) is { } wrong)
                return new Reply.Error("ERR", $"Error compiling {what}: {wrong}");
            known = (_compiled.Count + 1, Encoding.ASCII.GetBytes(ScriptSource.DigestOf(source.Text.Span)));
            SetItem(_lua, CompiledSlot, known.Position);
            _compiled.Add(source.Text.ToArray(), known);
            _sourceBytes += source.Text.Length;
        }
        digest = known.Digest;
        PushCopy(_lua, RunnerSlot);
        GetItem(_lua, CompiledSlot, known.Position);
        return null;
    }

    /// <summary>Runs a script. The reply is valid only if no limit was reached.</summary>
    public (Reply Answer, ScriptLimit Reached) Run(
        RunScript script, ScriptCalls calls, ScriptTimeBudget effort, WorkBudget work, CommandContext at)
    {
        var wrong = Compile(script.Source, out var digest);
        effort.Begin(at);
        if (wrong is not null) return (wrong, ScriptLimit.None);
        _meter->Begin(_lua, effort, work);
        PushBoolean(_lua, script.Source.Library is null ? 0 : 1);
        Push(_lua, script.Source.Library is null ? digest : script.Function.Span);
        PushList(script.KeyArguments);
        PushList(script.Arguments);
        PushInteger(_lua, (long)at.Random);
        // The runner catches the script's own errors, so a failure here means that a limit was reached.
        if (!HostFunctions.CallWith(calls, _lua, arguments: 6, results: 3)) _meter->Stop(ScriptLimit.Memory);
        calls.FunctionAllowsOom = _meter->Reached == ScriptLimit.None && ToBoolean(_lua, -2) != 0;
        var reply = _meter->Reached == ScriptLimit.None
            ? new ResultReader(_lua, ToBoolean(_lua, -1) != 0).Read(RunnerSlot + 1)
            : Reply.None;
        effort.StepsLeft = _meter->End();
        return (reply, _meter->Reached);
    }

    public void Dispose()
    {
        _meter->End();
        Close(_lua);
        NativeMemory.Free(_meter);
    }

    private void PushList(IReadOnlyList<ReadOnlyMemory<byte>> items)
    {
        PushTable(_lua, items.Count, 0);
        for (var i = 0; i < items.Count; i++)
        {
            Push(_lua, items[i].Span);
            SetItem(_lua, -2, i + 1);
        }
    }

    /// <summary>
    /// Disables a metatable field, and pushes the only key that still has its meaning. A chain of weak keys (__mode) or a table
    /// that is its own __call keeps Lua busy for minutes with no hook running, and 5.1 has no __len for tables. Lua has no option
    /// for this, but it identifies the field by the address of one interned string. That string is overwritten with text that
    /// hashes to another bucket of the string table, which is at its smallest now.
    /// </summary>
    private void Conceal(ReadOnlySpan<byte> field)
    {
        var interned = PushBytes(_lua, field, field.Length);
        for (var isFound = true; isFound; Pop(_lua))
        {
            interned[0]++;
            isFound = PushBytes(_lua, new ReadOnlySpan<byte>(interned, field.Length), field.Length) == interned;
        }
    }

    private void Require(int status, string library)
    {
        if (status != 0) throw new InvalidOperationException($"{library}.lua: {Encoding.UTF8.GetString(BytesAt(_lua, -1))}");
    }
}
