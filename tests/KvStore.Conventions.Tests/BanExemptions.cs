namespace KvStore.Conventions;

/// <summary>The files that may use a banned API. None of them makes a simulated request path depend on the machine.</summary>
internal static class BanExemptions
{
    /// <summary>For each file, a pattern of the only APIs that it may use.</summary>
    public static readonly IReadOnlyDictionary<string, string> ByFile = new Dictionary<string, string>
    {
        // The source that the simulator replaces, and the waits that use it.
        ["Ports/Runtime/ListenerRuntime"] = @"TimeProvider\.System|Environment\.TickCount64|Random\.Shared",
        ["Ports/Runtime/Waits"] = @"Task\.Delay\(delay, time|\.ConfigureAwait\(ConfigureAwaitOptions",
        ["Backups/Full/BackupOptions"] = @"Task\.Delay\(delay, Time",
        // Secrets must be unpredictable.
        ["Ports/Security/NewCredentials"] = "RandomNumberGenerator",
        // Work that would block the event loop.
        ["Redis.Server/Accounts/AclPasswords"] = @"Task\.Run",
        ["Redis.Server/Commands/RdbTransfer"] = @"\.ConfigureAwait\(ConfigureAwaitOptions",
        ["Http/WebUi/Playing/Playground"] = @"Task\.Run",
        // Threads that do file I/O, and are slowed on purpose.
        ["Http/Api/CheckpointEndpoints"] = @"Thread\.Sleep",
        ["Http/WebUi/Playing/SlowDisk"] = @"Thread\.Sleep",
        // Downloads from a backup, before a node has actors.
        ["Backups/Restore/HistoryReplay"] = @"Task\.Run",
        ["Backups/Restore/CutReplay"] = @"Parallel\.ForEachAsync",
        ["Backups/Restore/ReadAhead"] = @"Task\.Run|\.ConfigureAwait\(ConfigureAwaitOptions",
        ["Backups/Restore/PhysicalSurvey"] = @"Task\.Run|RandomNumberGenerator",
        ["Node/StartupRestore"] = @"Task\.Run",
        ["Node/Services/Restoring/DirectoryRestore"] = @"Parallel\.ForEachAsync",
        // It only limits the requests that a restore has in flight.
        ["Ports/Keys/RestoredKeys"] = @"Parallel\.ForEachAsync",
        // Hashing does no I/O, despite its namespace.
        ["Core/Model/Binary/StableHash"] = @"System\.IO\.Hashing",
    }.ToDictionary(entry => $"src/KvStore.{entry.Key}.cs", entry => entry.Value);
}
