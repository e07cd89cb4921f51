using System.CommandLine;
using KvStore.Cli.LocalCluster;
using KvStore.Http.Contracts.Membership;

namespace KvStore.Cli.Membership;

/// <summary>
/// kv recover: starts a new generation of a ring whose majority is permanently lost. It runs offline on one surviving node (in a
/// local cluster, the one with the newest ring), and only after the user confirms by typing the ids of the lost nodes.
/// </summary>
internal static class RecoverCommand
{
    public static Command Create()
    {
        var lost = new Option<string[]>("--lost")
        {
            Description = "a lost node: its number, its id, or four or more digits of the id. Can be given several times",
            AllowMultipleArgumentsPerToken = true,
        };
        var config = new Option<FileInfo>("--config")
        {
            Description = "the settings file of a surviving node (default: the cluster on this machine)",
        };
        config.AcceptExistingOnly();
        var node = new Option<DirectoryInfo>("--directory")
        {
            Description = "the data directory of a surviving node without a settings file, such as an embedded one",
        };
        node.AcceptExistingOnly();
        var risk = new Option<bool>("--accept-risk")
        {
            Description = "continue even if strong keys, tables and journals may lack their latest writes. "
                + "Without --lost, readmit nodes that were restored from snapshots",
        };
        var data = DataOption.Create();
        var command = new Command(
            "recover", "Recover a cluster that has permanently lost most of its nodes. Stop the others first.")
        {
            lost, config, node, risk, data,
        };
        command.SetAction(async (parsed, cancelled) =>
        {
            var named = parsed.GetValue(lost) ?? [];
            var acceptsRisk = parsed.GetValue(risk);
            var given = (parsed.GetValue(config), parsed.GetValue(node)) switch
            {
                (null, null) => null,
                ({ } file, null) => RecoveryProgram.OfSettings(file.FullName),
                (null, { } folder) => RecoveryProgram.OfDirectory(folder.FullName),
                _ => throw new CliException(ExitCode.Usage, "give either --config or --directory; nothing was done."),
            };
            var readmits = acceptsRisk && named.Length == 0;
            if (given is not null && readmits) return await Readmission.Run([given], cancelled);
            if (given is not null) return await Recover(given.Accepting(acceptsRisk), named, null, null, cancelled);
            if (named.Length == 0 && !readmits) throw new CliException(ExitCode.Usage, "--lost is required; nothing was done.");
            var directory = ClusterDirectory.At(parsed.GetValue(data));
            var layout = directory.Load()
                ?? throw new CliException(
                    ExitCode.NothingThere,
                    $"there is no cluster in {directory.Path}; nothing was done. "
                    + "--config FILE names the settings file of a surviving node.");
            if (layout.Nodes.FirstOrDefault(NodeProcess.IsRunning) is { } running)
                throw new CliException(
                    ExitCode.Failed,
                    $"node {running.Index} is running; nothing was changed. Stop all nodes first: {Installation.Kv} down.");
            var members = layout.Active.Where(one => one.IsAdmitted).Select(one => directory.ConfigFile(one));
            if (readmits) return await Readmission.Run([.. members.Select(RecoveryProgram.OfSettings)], cancelled);
            var newest = RecoveryProgram.OfSettings(await Newest(directory, layout, named, cancelled));
            return await Recover(newest.Accepting(acceptsRisk), named, directory, layout, cancelled);
        });
        return command;
    }

    /// <summary>Returns the configuration file of the surviving local node that has the newest ring.</summary>
    private static async Task<string> Newest(
        ClusterDirectory directory, ClusterLayout layout, string[] named, CancellationToken cancelled)
    {
        var found = new List<(string File, RecoveryReport Ring)>();
        foreach (var node in layout.Active.Where(node => !named.Any(name => IsNamed(node, name))))
        {
            var file = directory.ConfigFile(node);
            try
            {
                found.Add((file, await RecoveryProgram.OfSettings(file).Run([], confirmed: false, cancelled)));
            }
            catch (CliException) when (!node.IsAdmitted)
            {
                // A node that was still waiting to join has no ring.
            }
        }
        if (found.Count == 0)
            throw new CliException(
                ExitCode.Usage, "--lost names every node; nothing was changed. At least one node must be left.");
        return found.MaxBy(survivor => (survivor.Ring.Generation, survivor.Ring.Number)).File;
    }

    private static async Task<int> Recover(
        RecoveryProgram program, string[] named, ClusterDirectory? directory, ClusterLayout? layout, CancellationToken cancelled)
    {
        var ring = await program.Run([], confirmed: false, cancelled);
        if (named.Length == 0)
            throw new CliException(
                ExitCode.Usage,
                $"--lost is required; nothing was changed. Node {ring.NodeId} has ring {ring.Epoch}, with:"
                + string.Concat(ring.Members.Select(one => $"\n  {one.NodeId} {one.Address}")));
        var lost = named.Select(name => IdOf(name, ring, layout)).Distinct().ToList();
        var shown = await program.Run(lost, confirmed: false, cancelled);
        if (shown.Refusal is { Length: > 0 } why) throw new CliException(ExitCode.Failed, $"{why} Nothing was changed.");
        lost = [.. lost.Union(shown.Lost)];
        Explain(shown, lost);
        var sentence = $"lost {string.Join(' ', lost.Select(id => id[..8]))}";
        await Console.Error.WriteAsync($"To continue without them, type: {sentence}\n> ", CancellationToken.None);
        if ((await Console.In.ReadLineAsync(cancelled))?.Trim() != sentence)
            throw new CliException(ExitCode.Failed, "the confirmation was not typed; nothing was changed.");

        var done = await program.Run(lost, confirmed: true, cancelled);
        if (!done.Written)
            throw new CliException(ExitCode.Unknown, $"the new ring may or may not have been written: {done.Refusal}");
        if (layout is not null)
            directory!.Save(layout with
            {
                Nodes = [.. layout.Nodes.Select(node => lost.Contains(node.Id) ? node with { IsRetired = true } : node)],
            });
        Console.WriteLine(
            $"the ring is {done.NextEpoch} from the next start of {done.NodeId} on. "
            + $"Start the nodes that are left now{(layout is null ? "" : " (kv up)")}");
        return ExitCode.Done;
    }

    private static void Explain(RecoveryReport ring, List<string> lost)
    {
        Console.Error.WriteLine($"""
            Ring {ring.Epoch} of cluster {ring.Cluster}, as {ring.NodeId} knows it, becomes {ring.NextEpoch}:
              {lost.Count} of {ring.Members.Count} members are removed permanently: {string.Join(", ", lost)}
              {ring.Gone} of {ring.Partitions} partitions have no copy left. Their data is lost
              {ring.Doubtful} more may have lost acknowledged writes
            """);
        foreach (var consequence in ring.Consequences) Console.Error.WriteLine($"  {consequence}");
        if (ring.RaisesLevel)
            Console.Error.WriteLine("  The cluster version rises: all nodes must run this release, and none may be held.");
        Console.Error.WriteLine(
            "Do this on one node only, the one with the newest ring. The others learn of it. Never start the lost nodes again.");
    }

    private static bool IsNamed(LocalNode node, string name) =>
        name == $"{node.Index}" || (name.Length >= 4 && node.Id.StartsWith(name, StringComparison.OrdinalIgnoreCase));

    private static string IdOf(string name, RecoveryReport ring, ClusterLayout? layout)
    {
        if (layout?.Nodes.FirstOrDefault(node => IsNamed(node, name)) is { } local) return local.Id;
        var meant = ring.Members.Select(member => member.NodeId)
            .Where(id => name.Length >= 4 && id.StartsWith(name, StringComparison.OrdinalIgnoreCase)).ToList();
        return meant.Count == 1
            ? meant[0]
            : throw new CliException(
                ExitCode.Usage,
                $"'{name}' names {meant.Count} nodes of the ring; nothing was changed. "
                + "Give the id of a node, or four or more digits of it.");
    }
}
