using KvStore.Cli.Output;
using Petabridge.Cmd.Shell;

namespace KvStore.Cli.Shell;

/// <summary>
/// The client side of the console. It runs lines from a terminal, a pipe or the command line. Responses go to stdout, and errors
/// and diagnostics to stderr. The node supplies the list of commands.
/// </summary>
/// <param name="link">The connection to the node.</param>
/// <param name="place">The node's name in the prompt.</param>
/// <param name="wantsJson">Whether to print each line as an object with <c>text</c>, and a final one with <c>outcome</c>.</param>
internal sealed class ConsoleShell(ConsoleLink link, string place, bool wantsJson = false)
{
    private bool _isRunning;

    /// <summary>Runs one command and returns its exit code.</summary>
    public async Task<int> RunOne(string[] words, CancellationToken cancelled)
    {
        using var interrupts = new InterruptHandler(CancelCommand);
        return words is ["help", .. var topic]
            ? Help(topic, Console.Out)
            : await RunLine(TypedLine.Join(words), Console.Out, cancelled) ? ExitCode.Done : ExitCode.Failed;
    }

    /// <summary>Runs lines until <c>exit</c> or the end of the input. Returns exit code 1 if any of them failed.</summary>
    public async Task<int> RunAll(CancellationToken cancelled)
    {
        using var interrupts = new InterruptHandler(CancelCommand);
        var editor = new LineEditor($"[{place}] pbm> ", line => Completion.Of(line, link.Welcome.Palettes));
        var exit = ExitCode.Done;
        while (editor.ReadLine() is { } line)
        {
            if (line.Trim() is "exit" or "quit") break;
            if (line.Trim().Length > 0 && await Obey(line, cancelled) != ExitCode.Done) exit = ExitCode.Failed;
        }
        return exit;
    }

    private async Task<int> Obey(string line, CancellationToken cancelled)
    {
        // The decoder has replaced the invalid bytes, so different keys would become the same one.
        if (line.Contains('\uFFFD', StringComparison.Ordinal))
            return Complain("the line is not valid UTF-8; nothing was done. Convert the input to UTF-8.");
        if (Redirection.Of(line) is not { } asked) return Complain("'>' needs exactly one file name after it; nothing was done.");
        try
        {
            await using var file = asked.File is null ? null : new StreamWriter(asked.File);
            var output = file ?? Console.Out;
            if (TypedLine.Split(asked.Command) is ["help", .. var topic]) return Help(topic, output);
            return await RunLine(asked.Command, output, cancelled) ? ExitCode.Done : ExitCode.Failed;
        }
        catch (Exception problem) when (problem is UnauthorizedAccessException or IOException or ArgumentException)
        {
            return Complain($"{asked.File} cannot be written ({problem.Message}).");
        }
    }

    /// <summary>Runs a line. A streaming response, such as that of <c>log tail</c>, is cancelled when stdout is closed.</summary>
    private async Task<bool> RunLine(string line, TextWriter output, CancellationToken cancelled)
    {
        using var ended = new CancellationTokenSource();
        Task? reader = null;
        _isRunning = true;
        var end = await link.Run(line, Write, cancelled);
        _isRunning = false;
        await ended.CancelAsync();
        if (wantsJson) Json.Write(output, new { schema = 1, outcome = end.HasFailed ? "refused" : "done", message = end.Text });
        if (end.Text.Length > 0 && (end.HasFailed || !wantsJson))
            (end.HasFailed ? Console.Error : output).WriteLine(Printable(end.Text));
        return !end.HasFailed;

        void Write(string text)
        {
            if (wantsJson) Json.Write(output, new { text });
            else output.WriteLine(Printable(text));
            if (output == Console.Out) reader ??= CallOffWhenUnread(ended.Token);
        }
    }

    private async Task CallOffWhenUnread(CancellationToken ended)
    {
        try
        {
            await OutputReader.UntilGone(ended);
            CancelCommand();
        }
        catch (OperationCanceledException)
        {
            // The response ended first.
        }
    }

    private int Help(string[] topic, TextWriter output)
    {
        if (HelpText.Of(topic, link.Welcome.Palettes) is not { } lines)
            return Complain($"there is no command '{string.Join(' ', topic)}' here; 'help' lists all commands.");
        foreach (var line in lines) output.WriteLine(Printable(line));
        return ExitCode.Done;
    }

    private static int Complain(string words)
    {
        Console.Error.WriteLine(words);
        return ExitCode.Failed;
    }

    /// <summary>Cancels the running command. Returns false if there is none.</summary>
    private bool CancelCommand()
    {
        if (!_isRunning) return false;
        _ = link.Cancel();
        return true;
    }

    /// <summary>Replaces control characters, so that the terminal does not interpret a node's output.</summary>
    private static string Printable(string text) =>
        string.Concat(text.Select(letter => char.IsControl(letter) && letter is not ('\n' or '\t') ? '?' : letter));
}
