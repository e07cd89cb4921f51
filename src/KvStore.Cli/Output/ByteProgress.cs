namespace KvStore.Cli.Output;

/// <summary>A <see cref="ProgressLine"/> that counts bytes. Thread-safe.</summary>
internal sealed class ByteProgress(string doing) : IDisposable
{
    private readonly ProgressLine _line = new();
    private readonly Lock _gate = new();

    public void Show(long done, long all)
    {
        lock (_gate)
        {
            if (_line.IsDue)
                _line.Show($"{doing}: {ByteSize.Text(done)} of {ByteSize.Text(all)} ({100 * done / Math.Max(1, all)} %)");
        }
    }

    public void Dispose() => _line.Dispose();
}
