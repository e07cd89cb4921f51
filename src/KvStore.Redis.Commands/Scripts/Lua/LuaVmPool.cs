using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace KvStore.Redis.Commands.Scripts.Lua;

/// <summary>
/// The process's idle VMs, at most about one per processor. They are pooled because a new one takes milliseconds. Thread-safe.
/// </summary>
internal static class LuaVmPool
{
    private static readonly ConcurrentStack<LuaVm> Idle = new();

    /// <summary>The error to return if Lua's native library cannot be loaded; otherwise null.</summary>
    public static readonly Reply.Error? Missing = NativeLibrary.TryLoad(LuaApi.Library, typeof(LuaVmPool).Assembly, null, out _)
        ? null
        : new Reply.Error(
            "ERR", "this node can't load Lua's library (lua54); nothing was done, run it on Linux with glibc, macOS or Windows");

    public static T Use<T>(Func<LuaVm, T> work)
    {
        var machine = Idle.TryPop(out var idle) ? idle : new LuaVm();
        var isKept = false;
        try
        {
            var result = work(machine);
            isKept = machine.IsWorthKeeping && Idle.Count <= Environment.ProcessorCount;
            return result;
        }
        finally
        {
            if (isKept) Idle.Push(machine);
            else machine.Dispose();
        }
    }
}
