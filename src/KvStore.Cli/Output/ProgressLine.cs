using System.Diagnostics;
using KvStore.Transfer;

namespace KvStore.Cli.Output;

/// <summary>
/// Shows the progress of a long operation on stderr: as one updating line on a terminal, otherwise as periodic lines.
/// </summary>
internal sealed class ProgressLine : IProgressLine, IDisposable
{
    private readonly bool _isTerminal = !Console.IsErrorRedirected;
    private readonly Stopwatch _sinceShown = Stopwatch.StartNew();
    private int _width;

    public bool IsDue => _sinceShown.Elapsed.TotalSeconds >= (_isTerminal ? 0.5 : 5);

    public static string Count(long number, string thing) => $"{number:N0} {thing}{(number == 1 ? "" : "s")}";

    public void Show(string text)
    {
        _sinceShown.Restart();
        _width = Math.Max(_width, text.Length);
        Console.Error.Write(_isTerminal ? $"{text.PadRight(_width)}\r" : $"{text}\n");
    }

    public void Dispose()
    {
        if (_isTerminal && _width > 0) Show("");
    }
}
