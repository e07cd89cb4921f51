using System.Diagnostics;

namespace KvStore.Benchmarks.Requests;

/// <summary>Warms up .NET processes for only as long as their JIT compilers are busy.</summary>
internal static class JitWarmUp
{
    public const int TurnSeconds = 2;

    /// <summary>The share of a turn for which all compilers together may run once the processes are warm.</summary>
    private const double QuietShare = 0.1;

    /// <param name="turn">Runs the load for <see cref="TurnSeconds"/>, and returns the seconds spent on compiling.</param>
    public static void Run(string what, int maxSeconds, Func<double> turn)
    {
        var clock = Stopwatch.StartNew();
        var share = 1.0;
        // A compiler also pauses while the runtime counts calls.
        for (var quiet = 0; quiet < 2 && clock.Elapsed.TotalSeconds < maxSeconds; quiet = share < QuietShare ? quiet + 1 : 0)
            share = turn() / TurnSeconds;
        Console.Error.WriteLine($"{what}: warmed up for {clock.Elapsed.TotalSeconds:N0} s, compiling {share:P0} of the time");
    }
}
