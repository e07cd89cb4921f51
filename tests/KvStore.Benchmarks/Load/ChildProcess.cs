using System.Diagnostics;

namespace KvStore.Benchmarks.Load;

/// <summary>Runs the programs that a benchmark times.</summary>
internal static class ChildProcess
{
    /// <summary>Runs a program to its end, and returns its standard output and its duration.</summary>
    /// <exception cref="IOException">The program failed. The message includes its errors, or else its output.</exception>
    public static (string Output, double Seconds) Execute(string program, params string[] arguments)
    {
        var watch = Stopwatch.StartNew();
        using var process = Start(program, arguments);
        var errors = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        if (process.ExitCode == 0) return (output, watch.Elapsed.TotalSeconds);
        var reason = errors.Result.Length > 0 ? errors.Result : output;
        throw new IOException($"{program} {string.Join(' ', arguments)} failed: {reason}");
    }

    public static Process Start(string program, params string[] arguments) =>
        Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
}
