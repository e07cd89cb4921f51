using System.Runtime.InteropServices;

namespace KvStore.Cli.Output;

/// <summary>
/// Detects that the reader of stdout has closed it. .NET silently ignores a broken pipe, so a streaming command
/// would otherwise run forever.
/// </summary>
internal static partial class OutputReader
{
    private const int StandardOutput = 1;
    private const short Writable = 0x4, Error = 0x8, HungUp = 0x10;
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(200);

    /// <summary>Whether the reading end of stdout is closed.</summary>
    public static bool IsGone
    {
        get
        {
            if (OperatingSystem.IsWindows()) return WindowsConsole.IsOutputClosed;
            // macOS reports nothing unless an event is wanted.
            var output = new Watched { File = StandardOutput, Wanted = Writable };
            return Poll(ref output, 1, 0) > 0 && (output.Found & (Error | HungUp)) != 0;
        }
    }

    /// <exception cref="OutputClosedException">The reading end of stdout is closed.</exception>
    public static void Require()
    {
        if (IsGone) throw new OutputClosedException();
    }

    /// <summary>Completes when the reading end of stdout is closed.</summary>
    public static async Task UntilGone(CancellationToken cancelled)
    {
        while (!IsGone) await Task.Delay(LookEvery, cancelled);
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref Watched files, nuint count, int milliseconds);

    /// <summary>struct pollfd.</summary>
    private struct Watched
    {
        public int File;
        public short Wanted;
        public short Found;
    }
}

/// <summary>Ends a read-only command whose output was closed before it was complete.</summary>
internal sealed class OutputClosedException() : Exception("The output was closed.");
