using System.Diagnostics;

namespace KvStore.Packages;

/// <summary>
/// One bash process that keeps its directory, functions and background jobs between commands, as a reader's terminal does.
/// Disposing it kills those jobs. Not thread-safe.
/// </summary>
internal sealed class Terminal : IDisposable
{
    private const string EndOfCommand = "the command has ended with ";

    /// <summary>Only guards against a hang.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    private readonly Process _bash;

    public Terminal(FreshUser user, string folder)
    {
        var start = Shell.Bash(folder, [], user.SetUp);
        start.RedirectStandardError = false;
        start.Environment["no_proxy"] = $"127.0.0.1,{Environment.GetEnvironmentVariable("no_proxy")}";
        _bash = Process.Start(start)!;
        _bash.StandardInput.WriteLine("exec 2>&1");
    }

    /// <summary>Returns the lines that a command has printed, also to standard error. It must succeed.</summary>
    public async Task<IReadOnlyList<string>> Run(string command)
    {
        // A command that read the standard input would consume the line that reports its end.
        await _bash.StandardInput.WriteLineAsync($"{{ {command}\n}} < /dev/null; printf '\\n{EndOfCommand}%s\\n' $?");
        using var tooLong = new CancellationTokenSource(Timeout);
        var lines = new List<string>();
        while (await NextLine() is { } line)
        {
            if (line == $"{EndOfCommand}0") return lines;
            lines.Add(line);
            if (line.StartsWith(EndOfCommand, StringComparison.Ordinal)) break;
        }
        throw new InvalidOperationException($"$ {command}\nhas failed:\n{string.Join('\n', lines)}");

        async Task<string?> NextLine()
        {
            try
            {
                return await _bash.StandardOutput.ReadLineAsync(tooLong.Token);
            }
            catch (OperationCanceledException)
            {
                throw new TimeoutException($"$ {command}\ndid not end in {Timeout}:\n{string.Join('\n', lines)}");
            }
        }
    }

    public void Dispose()
    {
        _bash.Kill(entireProcessTree: true);
        _bash.WaitForExit();
        _bash.Dispose();
    }
}
