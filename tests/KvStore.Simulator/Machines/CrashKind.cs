namespace KvStore.Simulator.Machines;

/// <summary>The way a crash appears to the other machines.</summary>
internal enum CrashKind
{
    /// <summary>The process dies but the kernel runs: connections are reset, and new ones are refused.</summary>
    Reset,

    /// <summary>The machine is gone and sends nothing.</summary>
    Silent,
}
