namespace KvStore.Transport.Processes;

/// <summary>
/// Chooses between Linux's own calls and the portable code of Windows and macOS. <c>KV_PORTABLE=1</c> forces the portable code on
/// Linux, so that it can be tested there. The storage engine, which references no project, reads that variable itself.
/// </summary>
internal static class Platform
{
    public static bool UsesLinuxCalls { get; } =
        OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable("KV_PORTABLE") != "1";
}
