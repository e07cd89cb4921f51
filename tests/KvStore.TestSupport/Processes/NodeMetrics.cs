namespace KvStore.TestSupport.Processes;

/// <summary>Reads a node's metrics.</summary>
internal static class NodeMetrics
{
    /// <summary>
    /// Returns metrics that were collected after the call began. The exporter caches its response for 300 ms, so this waits for
    /// one that differs from the first. The runtime's counters differ in every collection.
    /// </summary>
    public static async Task<string> Current(int httpPort)
    {
        using var http = new HttpClient();
        var address = new Uri($"http://127.0.0.1:{httpPort}/metrics");
        var first = await http.GetStringAsync(address);
        var current = first;
        await Waiting.Until(
            async () => (current = await http.GetStringAsync(address)) != first, "the node collects its metrics again",
            everyMilliseconds: 100);
        return current;
    }
}
