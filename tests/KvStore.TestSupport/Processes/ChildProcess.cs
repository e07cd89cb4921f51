using System.Diagnostics;

namespace KvStore.TestSupport.Processes;

/// <summary>A program that runs beside a test or a benchmark. It is killed at disposal, or when this process exits.</summary>
internal sealed class ChildProcess : IDisposable
{
    private readonly Process _process;
    private readonly string? _logFile;
    private bool _isKilled, _isDisposed;

    /// <summary>Starts a program whose output and errors are appended to a file.</summary>
    public ChildProcess(string[] command, string logFile, Action<ProcessStartInfo>? configure = null)
        // The shell uses exec, so the process id is the program's.
        : this(command[0], new("/bin/sh", ["-c", "exec \"$@\" >>\"$0\" 2>&1", logFile, .. command]), configure) =>
        _logFile = logFile;

    /// <summary>Starts a program whose output and errors go to a handler line by line, on any thread.</summary>
    public ChildProcess(string[] command, Action<string> onLine, Action<ProcessStartInfo>? configure = null)
        : this(
            command[0], new(command[0], command[1..]) { RedirectStandardOutput = true, RedirectStandardError = true }, configure)
    {
        _process.OutputDataReceived += Forward;
        _process.ErrorDataReceived += Forward;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();

        void Forward(object sender, DataReceivedEventArgs line)
        {
            if (!string.IsNullOrWhiteSpace(line.Data)) onLine(line.Data);
        }
    }

    private ChildProcess(string program, ProcessStartInfo start, Action<ProcessStartInfo>? configure)
    {
        InstalledPrograms.Require(program);
        start.RedirectStandardInput = true;
        configure?.Invoke(start);
        _process = Process.Start(start)!;
        Id = _process.Id;
        AppDomain.CurrentDomain.ProcessExit += OnExit;
    }

    public int Id { get; }

    public bool HasExited => _isDisposed || _process.HasExited;

    /// <summary>The contents of the log file; empty if there is none.</summary>
    public string Log => File.Exists(_logFile) ? File.ReadAllText(_logFile) : "";

    public void Signal(int signal)
    {
        _isKilled |= signal == Posix.SigKill;
        if (!HasExited) Posix.Signal(Id, signal);
    }

    /// <summary>Waits until the condition holds.</summary>
    /// <exception cref="IOException">The program exited first.</exception>
    public Task Until(Func<Task<bool>> holds, string what) => Waiting.Until(
        () => HasExited ? throw new IOException($"The process exited during the wait until {what}.\n{Log}") : holds(),
        what, everyMilliseconds: 40);

    /// <summary>Waits for the program's exit and for the rest of its output, and returns its exit code.</summary>
    public async Task<int> Exited()
    {
        await _process.WaitForExitAsync().WaitAsync(Waiting.HangGuard);
        return _process.ExitCode;
    }

    /// <summary>Closes the program's input, and returns its exit code.</summary>
    public Task<int> Close()
    {
        _process.StandardInput.Close();
        return Exited();
    }

    /// <summary>Kills the program and its descendants, and waits for the rest of its output.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, true)) return;
        AppDomain.CurrentDomain.ProcessExit -= OnExit;
        // The search for descendants reads all of /proc, and a killed process has lost them already.
        if (!_isKilled) _process.Kill(entireProcessTree: true);
        _process.WaitForExit();
        _process.Dispose();
    }

    private void OnExit(object? sender, EventArgs arguments) => Dispose();
}
