using System.Runtime.InteropServices;

namespace KvStore.Redis.Commands.Scripts.Lua;

/// <summary>
/// Meters the steps and memory of one VM, and stops its script at a limit. It lives in native memory, where Lua's allocator and
/// hook can reach it.
/// <para>Invariants: (1) a stopped script runs no further instruction, even inside pcall; (2) an allocation is refused only in
/// Lua's own frames.</para>
/// </summary>
internal unsafe struct LuaMeter
{
    private const int CountInstructions = 8, LongestStride = 100, StepsPerLook = 65_536, BytesPerStep = 64,
        BytesPerStride = 8 * 1024 * 1024;

    /// <summary>
    /// The address of lua_error. As a hook, it raises an error before every instruction without crossing a managed frame.
    /// </summary>
    private static nint _raise;

    [ThreadStatic]
    private static ScriptTimeBudget? _effort;

    [ThreadStatic]
    private static WorkBudget? _work;

    private nint _lua;
    private long _steps, _ceiling, _bytesAtStart, _charged;
    private int _stride;

    public long Bytes { get; private set; }

    public long PeakBytes { get; private set; }

    public ScriptLimit Reached { get; private set; }

    /// <summary>Whether the innermost frames are Lua's, up to a protected call.</summary>
    public bool IsInLua { get; set; }

    public static nint NewState(LuaMeter* meter)
    {
        if (_raise == 0)
            _raise = NativeLibrary.GetExport(NativeLibrary.Load(LuaApi.Library, typeof(LuaMeter).Assembly, null), "lua_error");
        return LuaApi.NewState(&Allocate, meter);
    }

    public static LuaMeter* Of(nint lua)
    {
        LuaMeter* meter;
        LuaApi.GetAllocator(lua, &meter);
        return meter;
    }

    public void Begin(nint lua, ScriptTimeBudget effort, WorkBudget work)
    {
        _work = work;
        _bytesAtStart = Bytes;
        _charged = Bytes;
        _lua = lua;
        _steps = effort.StepsLeft - LongestStride;
        _ceiling = Bytes + ScriptLimits.MemoryBytes;
        _effort = effort;
        LookEvery(LongestStride);
    }

    /// <summary>Ends the run, and returns the remaining steps.</summary>
    public long End()
    {
        if (_lua != 0) _work?.Hold(_bytesAtStart - _charged);
        _lua = 0;
        _effort = null;
        _work = null;
        return _steps;
    }

    /// <summary>Charges steps. Returns false if the script is stopped.</summary>
    public bool Spend(long steps)
    {
        var before = _steps;
        if ((_steps -= steps) < 0) Stop(ScriptLimit.Time);
        else if (before / StepsPerLook != _steps / StepsPerLook) return IsInTime();
        return Reached == ScriptLimit.None;
    }

    /// <summary>
    /// Charges or releases memory outside Lua. Returns false if the script is stopped, also because one of its commands has
    /// lacked memory.
    /// </summary>
    public bool Hold(long bytes)
    {
        var fits = _work!.Hold(bytes);
        if (!fits) Stop(ScriptLimit.Memory);
        return Reached == ScriptLimit.None;
    }

    public void Stop(ScriptLimit limit)
    {
        if (Reached != ScriptLimit.None) return;
        Reached = limit;
        LuaApi.SetHook(_lua, _raise, CountInstructions, 1);
    }

    private void LookEvery(int instructions) =>
        LuaApi.SetHook(_lua, (nint)(delegate* unmanaged<nint, nint, void>)&Look, CountInstructions, _stride = instructions);

    [UnmanagedCallersOnly]
    private static void Look(nint lua, nint activation)
    {
        var meter = Of(lua);
        meter->Spend(meter->_stride);
        meter->IsInTime();
    }

    /// <summary>Checks the deadline. Returns false if the script is stopped.</summary>
    public bool IsInTime()
    {
        if (_effort!.IsOver) Stop(ScriptLimit.Time);
        return Reached == ScriptLimit.None;
    }

    [UnmanagedCallersOnly]
    private static void* Allocate(LuaMeter* meter, void* block, nuint before, nuint size)
    {
        var more = (long)Math.Min(size, int.MaxValue) - (block is null ? 0 : (long)before);
        if (more > 0 && meter->_lua != 0 && !meter->Grants(more)) return null;
        meter->Bytes += more;
        meter->PeakBytes = Math.Max(meter->PeakBytes, meter->Bytes);
        if (size != 0) return NativeMemory.Realloc(block, size);
        NativeMemory.Free(block);
        return null;
    }

    private bool Grants(long bytes)
    {
        if (Bytes + bytes > _charged && Bytes + bytes <= _ceiling)
        {
            if (!_work!.Hold(Bytes + bytes - _charged)) _ceiling = Bytes;
            _charged = Bytes + bytes;
        }
        if (Bytes + bytes > _ceiling) Stop(ScriptLimit.Memory);
        // The larger a script's values, the longer an instruction may take.
        if (Spend(8 + bytes / BytesPerStep) && bytes * _stride > BytesPerStride && _stride > 1)
            LookEvery((int)Math.Max(1, BytesPerStride / bytes));
        // Each refused allocation costs a full collection, so allow some slack for the script to end.
        return !IsInLua || Bytes + bytes <= _ceiling + ScriptLimits.MemoryBytes / 8;
    }
}
