using System.Globalization;

namespace KvStore.Benchmarks;

/// <summary>Reads the figures that Linux keeps of a process.</summary>
internal static class ProcessFile
{
    /// <summary>Returns a field of /proc/PID/status that is a size, such as VmRSS, in MiB.</summary>
    public static double MemoryOf(int pid, string field)
    {
        var line = File.ReadLines($"/proc/{pid}/status").First(line => line.StartsWith(field, StringComparison.Ordinal));
        var kibibytes = line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1];
        return long.Parse(kibibytes, CultureInfo.InvariantCulture) / 1024.0;
    }
}
