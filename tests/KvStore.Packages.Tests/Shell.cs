using System.Diagnostics;

namespace KvStore.Packages;

/// <summary>Runs command lines in bash, without the variables that the test run has set.</summary>
internal static class Shell
{
    /// <summary>Only guards against a hang: packing takes over twenty minutes on two cores that other tests also use.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(60);

    /// <summary>Returns what the line printed. It must succeed.</summary>
    public static async Task<(string Output, string Errors)> Run(
        string folder, string line, Action<IDictionary<string, string?>>? setUp = null)
    {
        using var shell = Process.Start(Bash(folder, ["-c", line], setUp))!;
        shell.StandardInput.Close();
        var output = shell.StandardOutput.ReadToEndAsync();
        var errors = shell.StandardError.ReadToEndAsync();
        using var tooLong = new CancellationTokenSource(Timeout);
        try
        {
            await shell.WaitForExitAsync(tooLong.Token);
        }
        catch (OperationCanceledException)
        {
            shell.Kill(entireProcessTree: true);
            throw new TimeoutException($"{line} did not end in {Timeout.TotalMinutes} minutes.");
        }
        Assert.True(shell.ExitCode == 0, $"{line}\nended with {shell.ExitCode}\n{await output}\n{await errors}");
        return ((await output).TrimEnd('\n'), await errors);
    }

    /// <summary>Describes a bash process whose standard streams are redirected.</summary>
    public static ProcessStartInfo Bash(string folder, string[] arguments, Action<IDictionary<string, string?>>? setUp)
    {
        var start = new ProcessStartInfo("bash", arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        };
        foreach (var name in start.Environment.Keys.Where(IsOfTheTests).ToList()) start.Environment.Remove(name);
        setUp?.Invoke(start.Environment);
        return start;
    }

    private static bool IsOfTheTests(string name) =>
        name.StartsWith("KV_", StringComparison.Ordinal) || name.StartsWith("MSBUILD", StringComparison.OrdinalIgnoreCase)
        || name.StartsWith("VSTEST", StringComparison.OrdinalIgnoreCase);
}
