namespace KvStore.Tidy;

/// <summary>The files that may use a banned API. None of them makes a simulated request path depend on the machine.</summary>
internal static class BanExemptions
{
    /// <summary>For each file, a pattern of the only APIs that it may use.</summary>
    public static readonly IReadOnlyDictionary<string, string> ByFile = new Dictionary<string, string>
    {
        // The source that the simulator replaces, and the waits that use it.
        ["Runtime/ListenerRuntime"] = @"TimeProvider\.System|Environment\.TickCount64|Random\.Shared",
        ["Runtime/Waits"] = @"Task\.Delay\(delay, time|\.ConfigureAwait\(ConfigureAwaitOptions",
        // Secrets must be unpredictable.
        ["Security/NewCredentials"] = "RandomNumberGenerator",
        // Work that would block the event loop.
        ["Resp/Accounts/AclChanges"] = @"Task\.Run",
        ["Resp/Commands/RdbTransfer"] = @"\.ConfigureAwait\(ConfigureAwaitOptions",
        ["WebUi/Playing/Playground"] = @"Task\.Run",
        // Threads that do file I/O, and are slowed on purpose.
        ["Http/CheckpointEndpoints"] = @"Thread\.Sleep",
        ["WebUi/Playing/SlowDisk"] = @"Thread\.Sleep",
        // It only limits the requests that a restore has in flight.
        ["Keys/RestoredKeys"] = @"Parallel\.ForEachAsync",
    }.ToDictionary(entry => $"src/KvStore.Listeners/{entry.Key}.cs", entry => entry.Value);
}
