using System.ComponentModel;

namespace KvStore.Benchmarks.Cost;

/// <summary>Compiles count-tool.c and slow-clock.c into a directory, and makes nodes run with them.</summary>
internal sealed class Valgrind
{
    /// <summary>About how much slower a node runs under the tool.</summary>
    private const int Slowdown = 10;

    private readonly string _tool, _clock;

    public Valgrind(string directory)
    {
        _tool = Path.Combine(directory, "count-amd64-linux");
        _clock = Path.Combine(directory, "slow-clock.so");
        try
        {
            Programs.Execute("cc", "-O2", "-shared", "-fPIC", $"-DSLOWDOWN={Slowdown}", "-o", _clock, Source("slow-clock.c"));
            Programs.Execute(
                "cc", "-O2", "-fno-stack-protector", "-fno-builtin", "-fno-pie", "-static", "-nostdlib", "-u", "_start",
                "-DVGA_amd64", "-DVGO_linux", "-DVGP_amd64_linux", "-I/usr/include/valgrind", "-Wl,-Ttext-segment=0x58000000",
                "-o", _tool, Source("count-tool.c"), Library("coregrind"), Library("vex"), "-lgcc", Library("gcc-sup"));
        }
        catch (Exception cause) when (cause is IOException or Win32Exception)
        {
            throw new UsageException(
                "Counting instructions needs x86-64, a C compiler, and Valgrind with its headers and libraries. Install Debian's "
                + $"gcc and valgrind, or use --quick. {cause.Message.Trim()}");
        }

        static string Source(string name) => Path.Combine(AppContext.BaseDirectory, name);

        static string Library(string name) => $"-l:valgrind/lib{name}-amd64-linux.a";
    }

    /// <summary>Takes effect at the node's next start.</summary>
    public void Wrap(RealNode node)
    {
        // Without chasing, a block of code never continues into another function.
        node.Launcher = [_tool, "--tool=count", "--quiet", "--vgdb=no", "--fair-sched=yes", "--vex-guest-chase=no"];
        node.ConfigureEnvironment += environment =>
        {
            environment["VALGRIND_LAUNCHER"] = "valgrind";
            environment["LD_PRELOAD"] = _clock;
            environment["BENCH_COUNTS"] = InstructionCounts.CreateFile(node);
            // Valgrind counts "rep stosb" and "rep movsb" once for each byte.
            environment["GLIBC_TUNABLES"] =
                "glibc.cpu.x86_rep_stosb_threshold=0x40000000:glibc.cpu.x86_rep_movsb_threshold=0x40000000";
            environment["DOTNET_EnableWriteXorExecute"] = "0";
            // The default write barrier rewrites its code, where Valgrind does not look for changes.
            environment["DOTNET_GCWriteBarrier"] = "3";
            // Valgrind cannot reserve the default of 256 GiB for the heap.
            environment["DOTNET_GCRegionRange"] = "0x100000000";
            environment["DOTNET_gcConcurrent"] = "0";
            // The default depends on the processor's cache.
            environment["DOTNET_GCgen0size"] = environment["DOTNET_GCgen0MaxBudget"] = "0x1000000";
            // With one processor, the runtime does not spin.
            environment["DOTNET_PROCESSOR_COUNT"] = "1";
            environment["DOTNET_PerfMapEnabled"] = "2";
            // The runtime abandons the jitdump file when it fails to copy a whole block of stubs into it.
            environment["DOTNET_PerfMapStubGranularity"] = "6";
            environment["DOTNET_PerfMapJitDumpPath"] = node.Folder;
        };
    }
}
