using System.Diagnostics;
using System.Globalization;

namespace KvStore.TestSupport.Processes;

/// <summary>
/// A run of kv demo with its own temporary directory, by which its files and processes are found. Disposal removes whatever it
/// has left. Not thread-safe.
/// </summary>
internal sealed class DemoProcess : IDisposable
{
    private readonly Process _process;
    private readonly Task<string> _errors;

    /// <param name="variables">Additional environment variables, as NAME=VALUE.</param>
    public DemoProcess(params string[] variables)
    {
        // A test run in the background ignores SIGINT, and the demo would inherit that. The process id survives env's exec.
        string[] arguments = ["--default-signal", $"TMPDIR={TemporaryDirectory}", .. variables, "dotnet", Programs.Cli, "demo"];
        _process = Process.Start(
            new ProcessStartInfo("env", arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        _errors = _process.StandardError.ReadToEndAsync();
    }

    public string TemporaryDirectory { get; } = Directory.CreateTempSubdirectory("kv-test-").FullName;

    /// <summary>Returns the ids of the demo's nodes and of its watchdog.</summary>
    public List<int> BackgroundProcesses() =>
    [
        .. Directory.GetDirectories("/proc").Select(directory => Path.GetFileName(directory))
            .Where(name => name.All(char.IsAsciiDigit))
            .Select(name => int.Parse(name, CultureInfo.InvariantCulture))
            .Where(pid => ProcessStatus.HasArgumentIn(pid, TemporaryDirectory)),
    ];

    public void Signal(int signal) => Posix.Signal(_process.Id, signal);

    /// <summary>Skips the output up to and including the first line that starts with this text.</summary>
    public async Task UntilPrinted(string start)
    {
        while (true)
        {
            var line = await _process.StandardOutput.ReadLineAsync().WaitAsync(Waiting.HangGuard)
                ?? throw new IOException($"The demo ended before it printed '{start}': {await _errors}");
            if (line.StartsWith(start, StringComparison.Ordinal)) return;
        }
    }

    /// <summary>Closes the reading end of the demo's output, and returns its exit code.</summary>
    public Task<int> CloseOutput()
    {
        _process.StandardOutput.Close();
        return Exited();
    }

    /// <summary>Waits for the demo's exit. The result has the output that was not read yet.</summary>
    public async Task<Ended> Result()
    {
        var output = await _process.StandardOutput.ReadToEndAsync().WaitAsync(Waiting.HangGuard);
        var exitCode = await Exited();
        var errors = await _errors;
        return new Ended(exitCode, output.TrimEnd('\n'), errors.TrimEnd('\n'));
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
        foreach (var pid in BackgroundProcesses()) Posix.Signal(pid, Posix.SigKill);
        Directory.Delete(TemporaryDirectory, recursive: true);
    }

    private async Task<int> Exited()
    {
        await _process.WaitForExitAsync().WaitAsync(Waiting.HangGuard);
        return _process.ExitCode;
    }
}
