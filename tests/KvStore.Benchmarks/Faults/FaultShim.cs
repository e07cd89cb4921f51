using System.ComponentModel;
using System.Runtime.InteropServices;

namespace KvStore.Benchmarks.Faults;

/// <summary>The disk faults, in the order of their numbers in fault-shim.c.</summary>
internal enum DiskFault
{
    None,
    SlowSyncs,
    HangingSyncs,
    HangingReads,
    Full,
}

/// <summary>Compiles fault-shim.c, and controls it through one shared file for each node.</summary>
internal static class FaultShim
{
    private const string Source = "fault-shim.c";

    /// <summary>Returns the path of the library, or the reason why it could not be compiled.</summary>
    public static (string? Library, string? Problem) Compile(string directory)
    {
        var library = Path.Combine(directory, "fault-shim.so");
        try
        {
            Programs.Execute("cc", "-O2", "-shared", "-fPIC", "-o", library, Path.Combine(AppContext.BaseDirectory, Source),
                "-ldl");
            return (library, null);
        }
        catch (Exception cause) when (cause is IOException or Win32Exception)
        {
            return (null, $"it needs a C compiler and glibc ({cause.Message.Trim()})");
        }
    }

    public static string ControlFileOf(RealNode node) => Path.Combine(node.Folder, "control");

    /// <summary>Activates a fault, and resets the count of affected calls.</summary>
    public static void Set(string controlFile, DiskFault fault, int syncMilliseconds = 0)
    {
        // The node has the file mapped, so it must not be truncated.
        using var file = File.OpenHandle(controlFile, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, MemoryMarshal.AsBytes<int>([syncMilliseconds, 0]), sizeof(int));
        RandomAccess.Write(file, BitConverter.GetBytes((int)fault), 0);
    }

    /// <summary>Returns the number of calls that the current fault has affected.</summary>
    public static int Hits(string controlFile) => BitConverter.ToInt32(File.ReadAllBytes(controlFile), 2 * sizeof(int));
}
