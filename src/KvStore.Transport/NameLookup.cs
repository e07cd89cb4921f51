using System.Net;

namespace KvStore.Transport;

/// <summary>
/// Asks the machine for the addresses of a name, on a thread of its own. On Linux <c>Dns.GetHostAddressesAsync</c> blocks a thread of the pool until the name
/// server answers, and cannot be cancelled once it runs. A silent name server takes tens of seconds, and a node that is down is dialled again and again: its
/// lookups would hold the threads that serve requests.
/// </summary>
internal static class NameLookup
{
    /// <summary>A lookup that is given up keeps its thread until the machine's resolver gives up too. No later one waits for it.</summary>
    public static Task<IPAddress[]> Find(string host, Func<string, IPAddress[]> ask, CancellationToken token) =>
        Task.Factory.StartNew(() => ask(host), token, TaskCreationOptions.LongRunning | TaskCreationOptions.DenyChildAttach, TaskScheduler.Default)
            .WaitAsync(token);
}
