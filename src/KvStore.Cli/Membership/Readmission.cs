using KvStore.Cli.Commands;
using KvStore.Cli.LocalCluster;
using KvStore.Cli.Output;

namespace KvStore.Cli.Membership;

/// <summary>
/// kv recover --accept-risk without --lost: lets stopped nodes start from data directories that have gone back in time, after the
/// user has confirmed that.
/// </summary>
internal static class Readmission
{
    private const string Confirmation = "readmit";

    public static async Task<int> Run(IReadOnlyList<RecoveryProgram> nodes, CancellationToken cancelled)
    {
        // Opening all directories first finds one that is in use before any is changed.
        var ids = new List<string>();
        foreach (var node in nodes) ids.Add((await node.Run([], confirmed: false, cancelled)).NodeId);
        await Console.Error.WriteAsync($"""
            These nodes will be accepted even if their data directories are older copies: {string.Join(", ", ids)}
              Acknowledged writes from after the copies may be lost, also in strong buckets, tables and journals.
              Recent transactions may be applied in part. Global indexes are rebuilt, and table streams are replaced.
            If most nodes have their current data, replace the others instead (kv replace). For lost nodes, use --lost.
            To continue, type: {Confirmation}
            {"> "}
            """, CancellationToken.None);
        var typed = await Console.In.ReadLineAsync(cancelled);
        if (typed?.Trim() != Confirmation)
            throw new CliException(ExitCode.Failed, "the confirmation was not typed; nothing was changed.");

        foreach (var node in nodes)
        {
            var done = await node.Accepting(risk: true).Run([], confirmed: true, cancelled);
            Console.WriteLine($"node {done.NodeId} is readmitted");
        }
        HttpVerb.Remark("When every restored node is readmitted, start all nodes together");
        return ExitCode.Done;
    }
}
