using System.Diagnostics;

namespace KvStore.Conventions;

/// <summary>Runs a line of bash, for the tests of the repository's scripts.</summary>
internal static class Bash
{
    public static (int ExitCode, string Output, string Errors) Run(string directory, string line)
    {
        using var bash = Process.Start(new ProcessStartInfo("bash", ["-c", line])
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var errors = bash.StandardError.ReadToEndAsync();
        var output = bash.StandardOutput.ReadToEnd();
        bash.WaitForExit();
        return (bash.ExitCode, output, errors.Result);
    }
}
