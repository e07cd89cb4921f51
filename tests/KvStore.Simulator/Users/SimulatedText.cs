using KvStore.Client;
using KvStore.Node.Clients;
using KvStore.Simulator.Expectations;

namespace KvStore.Simulator.Users;

/// <summary>
/// Runs the requests of <c>ClusterClient</c> and of the console on a simulated node. Their transports need real sockets, so it
/// calls the code to which both pass a request.
/// </summary>
internal sealed class SimulatedText(SimulatedCluster cluster, Func<Task> timeout, string bucket)
{
    public async Task<(string[] Values, string? Error)> Ask(int node, string[] words)
    {
        if (cluster.Listener(node) is not { } listener) return ([], TextPort.NotSent);
        var requests = new TextRequests(cluster.System(node));
        var started = new TaskCompletionSource<Task<(string[], string?)>>();
        listener.Soon(() => started.SetResult(Serve(requests, words)));
        var reply = started.Task.Unwrap();
        await Task.WhenAny(reply, timeout());
        return reply.IsCompleted ? await reply : ([], TextPort.NoReply);
    }

    private async Task<(string[], string?)> Serve(TextRequests requests, string[] words)
    {
        try
        {
            if (words is ["get", var key]) return (await requests.Get(key, bucket), null);
            await requests.Write(words[1], words.ElementAtOrDefault(2), bucket);
            return ([], null);
        }
        catch (Exception problem) when (problem is KvException or KvReadException or InvalidOperationException)
        {
            // Both ports pass on the message of any exception, such as that of a node that is stopping.
            return ([], problem.Message);
        }
    }
}
