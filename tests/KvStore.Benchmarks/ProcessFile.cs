using System.Globalization;

namespace KvStore.Benchmarks;

/// <summary>Reads the figures that Linux keeps of a process.</summary>
internal static class ProcessFile
{
    /// <summary>Returns a field of /proc/PID/status that is a size, such as VmRSS, in MiB.</summary>
    public static double MemoryOf(int pid, string field) => Field(pid, "status", field) / 1024.0;

    /// <summary>Returns the bytes that the process has read from a disk, past the page cache.</summary>
    public static long DiskReadsOf(int pid) => Field(pid, "io", "read_bytes");

    private static long Field(int pid, string file, string name)
    {
        var line = File.ReadLines($"/proc/{pid}/{file}").First(line => line.StartsWith(name, StringComparison.Ordinal));
        return long.Parse(line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture);
    }
}
