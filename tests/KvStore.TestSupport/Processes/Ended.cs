namespace KvStore.TestSupport.Processes;

/// <summary>The exit code and output of a program.</summary>
internal sealed record Ended(int ExitCode, string Output, string Errors)
{
    /// <summary>Returns the output.</summary>
    /// <exception cref="IOException">The exit code is not 0.</exception>
    public string EnsureSuccess(string command) =>
        ExitCode == 0 ? Output : throw new IOException($"{command} failed with exit code {ExitCode}: {Errors}\n{Output}");
}
