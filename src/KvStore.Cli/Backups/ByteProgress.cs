using System.Diagnostics;

namespace KvStore.Cli.Backups;

/// <summary>Says on stderr how far it is: on a terminal in one line that is written over, elsewhere in a line every few seconds. Any thread.</summary>
internal sealed class ByteProgress(string doing) : IDisposable
{
    private const string ClearLine = "\r\e[K";

    private readonly TimeSpan _every = TimeSpan.FromSeconds(Console.IsErrorRedirected ? 5 : 0.2);
    private readonly Stopwatch _sinceShown = Stopwatch.StartNew();
    private readonly Lock _gate = new();

    public void Show(long done, long all)
    {
        lock (_gate)
        {
            if (_sinceShown.Elapsed < _every) return;
            _sinceShown.Restart();
            var words = $"{doing}: {ByteSize.Text(done)} of {ByteSize.Text(all)} ({100 * done / Math.Max(1, all)} %)";
            Console.Error.Write(Console.IsErrorRedirected ? $"{words}\n" : ClearLine + words);
        }
    }

    public void Dispose()
    {
        if (!Console.IsErrorRedirected) Console.Error.Write(ClearLine);
    }
}
