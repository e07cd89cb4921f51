namespace KvStore.Benchmarks.Scale;

/// <summary>The figures of one number of keys. Each is also printed at once, because a run takes long.</summary>
internal sealed class Figures(int keys)
{
    private readonly Dictionary<Kind, double> _values = [];

    public enum Kind
    {
        TableBytesPerKey,
        IdleKibibytesPerSecond,
        Rate,
        FailedRequests,
        ScanMicroseconds,
        RestartSeconds,
        RepairAfterCrashSeconds,
        RepairSeconds,
        ReapSeconds,
        PeakMemory,
        BackupSeconds,
        RestoreSeconds,
        BackupCopySeconds,
        ImportSeconds,
        InputCopySeconds,
        ExportSeconds,
        OutputCopySeconds,
    }

    public int Keys => keys;

    /// <summary>NaN if it was not measured.</summary>
    public double this[Kind kind]
    {
        get => _values.GetValueOrDefault(kind, double.NaN);
        set
        {
            _values[kind] = value;
            Progress($"{kind} = {value:N2}");
        }
    }

    public void Progress(string step) => Console.Error.WriteLine($"{DateTime.Now:T} {keys:N0} keys: {step}");
}
