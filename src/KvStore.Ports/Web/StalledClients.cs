using KvStore.Node.Memory;
using KvStore.Ports.Runtime;
using Microsoft.AspNetCore.Http;

namespace KvStore.Ports.Web;

/// <summary>Disconnects an HTTP client that neither sends nor reads while other requests need its memory.</summary>
internal static class StalledClients
{
    /// <summary>Awaits a read or a write that only the client can complete.</summary>
    public static async Task AwaitClient(this RequestMemory.Share share, Task operation, HttpContext context)
    {
        if (await share.Stalls(operation, RequestMemory.StallsWithin, ListenerRuntime.Machine.Time)) context.Abort();
        await operation;
    }
}
