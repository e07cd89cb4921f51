using System.Runtime.InteropServices;
using System.Text;

namespace KvStore.Cli.Output;

/// <summary>
/// Makes the standard streams of Windows behave as on other systems: UTF-8, escape sequences, and line feeds in pipes and files.
/// Disposing of it restores the console, which the shell shares.
/// </summary>
internal sealed partial class WindowsConsole : IDisposable
{
    private const int StandardOutput = -11;
    private const uint Utf8 = 65001, EscapeSequences = 4;

    private readonly uint _codePage = GetConsoleOutputCP();
    private readonly uint? _mode;

    public WindowsConsole()
    {
        if (GetConsoleMode(Output, out var mode) != 0)
        {
            _mode = mode;
            _ = SetConsoleMode(Output, mode | EscapeSequences);
            _ = SetConsoleOutputCP(Utf8);
        }
        else Console.SetOut(Writer(Console.OpenStandardOutput()));
        if (Console.IsErrorRedirected) Console.SetError(Writer(Console.OpenStandardError()));
        if (Console.IsInputRedirected) Console.SetIn(new StreamReader(Console.OpenStandardInput(), Encoding.UTF8));
    }

    /// <summary>Whether the standard output is a pipe whose reader has closed it.</summary>
    public static bool IsOutputClosed
    {
        get
        {
            // FILE_PIPE_LOCAL_INFORMATION has ten numbers, of which the ninth is the state.
            const int pipeInformation = 24, state = 8, closing = 4;
            Span<int> pipe = stackalloc int[10];
            Span<nint> status = stackalloc nint[2];
            return NtQueryInformationFile(Output, status, pipe, pipe.Length * sizeof(int), pipeInformation) == 0
                && pipe[state] == closing;
        }
    }

    private static nint Output => GetStdHandle(StandardOutput);

    public void Dispose()
    {
        if (_mode is not { } mode) return;
        _ = SetConsoleMode(Output, mode);
        _ = SetConsoleOutputCP(_codePage);
    }

    private static StreamWriter Writer(Stream stream) =>
        new(stream, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false)) { AutoFlush = true, NewLine = "\n" };

    [LibraryImport("kernel32.dll")]
    private static partial nint GetStdHandle(int number);

    [LibraryImport("kernel32.dll")]
    private static partial int GetConsoleMode(nint console, out uint mode);

    [LibraryImport("kernel32.dll")]
    private static partial int SetConsoleMode(nint console, uint mode);

    [LibraryImport("kernel32.dll")]
    private static partial uint GetConsoleOutputCP();

    [LibraryImport("kernel32.dll")]
    private static partial int SetConsoleOutputCP(uint codePage);

    [LibraryImport("ntdll.dll")]
    private static partial int NtQueryInformationFile(nint file, Span<nint> status, Span<int> information, int bytes, int kind);
}
