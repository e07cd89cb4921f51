using System.CommandLine;
using System.Text;
using KvStore.Core.Accounts;

namespace KvStore.Cli.Accounts;

/// <summary>
/// The source of a new password: a prompt, standard input, or the node. It is never an argument, which other users of the machine
/// could see.
/// </summary>
internal sealed class PasswordOptions
{
    private readonly Option<bool> _stdin = new("--password-stdin")
    {
        Description = "read the password from standard input (default: ask for it on the terminal)",
    };

    private readonly Option<bool> _generate = new("--generate-password") { Description = "make a password, and print it once" };

    public Symbol[] Symbols => [_stdin, _generate];

    public bool IsGiven(ParseResult parsed) => parsed.GetValue(_stdin) || parsed.GetValue(_generate);

    /// <summary>Returns the password, or null if the node is to generate one.</summary>
    public async Task<string?> Read(ParseResult parsed, CancellationToken cancelled)
    {
        if (parsed.GetValue(_stdin) && parsed.GetValue(_generate))
            throw Usage("--password-stdin and --generate-password cannot be used together");
        if (parsed.GetValue(_generate)) return null;
        if (!parsed.GetValue(_stdin) && Console.IsInputRedirected)
            throw Usage("there is no terminal at which to ask for a password. Use --password-stdin or --generate-password");
        Func<string> read = parsed.GetValue(_stdin) ? ReadLine : Prompt;
        var password = await Task.Run(read, cancelled).WaitAsync(cancelled);
        if (password.Length == 0) throw Usage("the password is empty");
        // The least length is a setting of the node.
        return PasswordHash.ProblemOf(Encoding.UTF8.GetBytes(password), minBytes: 1) is { } problem
            ? throw new CliException(ExitCode.Usage, problem)
            : password;
    }

    /// <summary>Reads all input but a final line break, or just enough of it to tell that it is too long.</summary>
    private static string ReadLine()
    {
        var buffer = new char[PasswordHash.MaxPasswordBytes + 4];
        // Console.In keeps the byte order mark of a redirected file, which is no part of the password.
        var text = new string(buffer, 0, Console.In.ReadBlock(buffer)).TrimStart('\uFEFF');
        var line = text.EndsWith("\r\n", StringComparison.Ordinal) ? text[..^2] : text.EndsWith('\n') ? text[..^1] : text;
        return line.Contains('\n', StringComparison.Ordinal) || line.Contains('\uFFFD', StringComparison.Ordinal)
            ? throw Usage("standard input must be one line of UTF-8 text with the password")
            : line;
    }

    private static string Prompt()
    {
        var password = Typed("New password: ");
        return password == Typed("Repeat it: ") ? password : throw Usage("the two passwords differ");
    }

    private static string Typed(string prompt)
    {
        // Querying the terminal turns its echo off, so that nothing typed right after the prompt is shown.
        _ = Console.KeyAvailable;
        Console.Error.Write(prompt);
        var typed = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace) typed.Length = Math.Max(0, typed.Length - 1);
            else if (!char.IsControl(key.KeyChar)) typed.Append(key.KeyChar);
        }
        Console.Error.WriteLine();
        return typed.ToString();
    }

    private static CliException Usage(string what) => new(ExitCode.Usage, $"{what}. Nothing was changed.");
}
