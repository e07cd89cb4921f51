using KvStore.Cli.Output;
using KvStore.Http.Contracts.Membership;

namespace KvStore.Cli.Nodes;

/// <summary>
/// Keeps asking the running nodes for the figures of a ring change. It never waits for them, so that a node that hangs delays no
/// command. Not thread-safe.
/// </summary>
internal sealed class TransferPoll(ClusterAccess cluster, CancellationToken cancelled)
{
    public const string Path = "/v1/ring/transfers";

    private Task<TransfersResponse?[]>? _asking;
    private TransferSummary _latest;

    /// <summary>Returns the last complete summary, and asks again unless some answers are still due.</summary>
    public TransferSummary Next()
    {
        if (_asking is { IsCompleted: false }) return _latest;
        if (_asking is { IsCompletedSuccessfully: true })
            _latest = TransferSummary.Of([.. _asking.Result.OfType<TransfersResponse>()]);
        _asking = Ask();
        return _latest;
    }

    private async Task<TransfersResponse?[]> Ask()
    {
        var nodes = await cluster.Covered(cancelled);
        return await Task.WhenAll(nodes.Select(node => cluster.Ask<TransfersResponse>(node, HttpMethod.Get, Path, cancelled)));
    }
}
