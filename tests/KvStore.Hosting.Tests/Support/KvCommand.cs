using System.Diagnostics;

namespace KvStore.Hosting.Tests;

/// <summary>Runs the kv command that was built with these tests.</summary>
internal static class KvCommand
{
    private static readonly string Program = Path.GetFullPath(Path.Combine(
        AppContext.BaseDirectory, "..", "..", "KvStore.Cli", Path.GetFileName(AppContext.BaseDirectory.TrimEnd('/')),
        "KvStore.Cli.dll"));

    /// <summary>Returns the output of a command that must succeed.</summary>
    public static async Task<string> Succeeds(HostGroup group, params string[] arguments)
    {
        var (exitCode, output, errors) = await Run(group, arguments);
        Assert.True(exitCode == 0, errors + output);
        return output;
    }

    public static async Task<(int ExitCode, string Output, string Errors)> Run(
        HostGroup group, string[] arguments, string input = "", (string Name, string Value)? variable = null)
    {
        var start = new ProcessStartInfo("dotnet", [Program, .. arguments])
        {
            WorkingDirectory = group.Folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        if (variable is var (name, value)) start.Environment[name] = value;
        using var process = Process.Start(start)!;
        try
        {
            var output = process.StandardOutput.ReadToEndAsync();
            var errors = process.StandardError.ReadToEndAsync();
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
            await process.WaitForExitAsync().WaitAsync(HangGuard.Timeout);
            return (process.ExitCode, await output, await errors);
        }
        finally
        {
            process.Kill();
        }
    }
}
