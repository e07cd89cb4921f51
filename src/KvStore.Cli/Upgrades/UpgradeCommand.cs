using System.CommandLine;
using System.Diagnostics;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Placement;

namespace KvStore.Cli.Upgrades;

/// <summary>
/// kv upgrade DIR... converts the data of stopped nodes. kv upgrade --check changes nothing, and has the exit code 0 when any one
/// node may be stopped now, and 1 when not.
/// </summary>
internal static class UpgradeCommand
{
    private const int LongestWait = 86_400;
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(500);
    private static readonly (Version, int) Own =
        (new Version(typeof(UpgradeCommand).Assembly.GetName().Version!.ToString(3)), ClusterVersion.Highest);

    public static Command Create()
    {
        var directories = new Argument<string[]>("DIR")
        {
            Description = "the data directories of all nodes, which must be stopped",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var check = new Option<bool>("--check") { Description = "report whether a node can be stopped now, and what to do next" };
        var wait = new Option<int>("--wait")
        {
            Description = "the maximum time to wait for the cluster to become ready",
            HelpName = "seconds",
        };
        var risk = new Option<bool>("--accept-risk")
        {
            Description = "convert although members are missing, or were left out earlier. With --check, only warn of "
                + "damaged data, and of buckets that fail while a node is stopped",
        };
        var alone = new Option<bool>("--this-node")
        {
            Description = "query only one node, if the HTTP ports of the others are unreachable",
        };
        var cluster = new ClusterOptions();
        var command = HttpVerb.Declare(
            "upgrade", "Check whether the next node can be updated, or convert the data of an earlier release.", cluster,
            [directories, check, wait, risk, alone]);
        command.SetAction(async (parsed, cancelled) =>
        {
            if (parsed.GetValue(directories) is [_, ..] given)
            {
                if (parsed.GetValue(check) || parsed.GetValue(alone) || parsed.GetValue(wait) != 0)
                    throw new CliException(
                        ExitCode.Usage, "--check, --wait and --this-node are for a running cluster, and take no directory; "
                        + "nothing was done.");
                DirectoryUpgrade.Run(given, parsed.GetValue(risk), cluster.WantsJson(parsed));
                return ExitCode.Done;
            }
            if (!parsed.GetValue(check))
                throw new CliException(
                    ExitCode.Usage,
                    $"this command installs nothing; nothing was done. {Installation.Kv} upgrade --check says what to do, and "
                    + $"{Installation.Kv} upgrade DIR... converts the data of stopped nodes.");
            if (parsed.GetValue(wait) is < 0 or > LongestWait)
                throw new CliException(ExitCode.Usage, $"--wait must be from 0 to {LongestWait} seconds. Nothing was done.");
            return await Check(
                cluster.Open(parsed, cancelled), !parsed.GetValue(alone), parsed.GetValue(risk),
                TimeSpan.FromSeconds(parsed.GetValue(wait)));
        });
        return command;
    }

    private static async Task<int> Check(VerbContext context, bool asksOthers, bool acceptsRisk, TimeSpan longest)
    {
        try
        {
            var survey = new UpgradeSurvey(context.Cluster, asksOthers);
            var verdict = await UntilReady(survey, acceptsRisk, longest, context.Cancelled);
            if (context.WantsJson) WriteJson(verdict);
            else Write(verdict);
            return verdict.IsReady ? ExitCode.Done : ExitCode.Failed;
        }
        catch (OperationCanceledException)
        {
            throw new CliException(
                ExitCode.Failed,
                "stopped before the check finished; nothing was changed. Check again before you stop a node.");
        }
    }

    /// <summary>Polls until the cluster is ready or the timeout expires, and returns the last verdict.</summary>
    private static async Task<UpgradeVerdict> UntilReady(
        UpgradeSurvey survey, bool acceptsRisk, TimeSpan longest, CancellationToken cancelled)
    {
        var waited = Stopwatch.StartNew();
        var lastShown = "";
        while (true)
        {
            UpgradeBlocker first;
            try
            {
                var verdict = new UpgradeVerdict(await survey.Take(cancelled), Own, acceptsRisk);
                if (verdict.IsReady || waited.Elapsed >= longest) return verdict;
                first = verdict.Obstacles[0];
            }
            // The node given by --node may be the one that is restarting.
            catch (CliException problem) when (problem.ExitCode == ExitCode.NothingThere && waited.Elapsed < longest)
            {
                first = new UpgradeBlocker("down", problem.Message);
            }
            if (first.Kind != lastShown) HttpVerb.Remark($"waiting: {first.Message}");
            lastShown = first.Kind;
            await Task.Delay(LookEvery, cancelled);
        }
    }

    private static void Write(UpgradeVerdict verdict)
    {
        var table = new TextTable("node", "state", "remoting", "release", "can do level", "held at");
        foreach (var member in verdict.Cluster.Members)
            table.Add(
                member.Name, StateOf(member), member.Address,
                $"{member.Reported?.Release}", $"{member.Reported?.ReleaseClusterVersion}",
                member.IsHeld ? $"{member.HighestClusterVersion}" : "");
        table.Write(Console.Out);
        Console.WriteLine($"level: {verdict.Cluster.Level}");
        Console.WriteLine($"way back: {verdict.Rollback}");
        foreach (var warning in verdict.Warnings) Console.WriteLine($"warning: {warning}");
        Console.WriteLine($"ready: {(verdict.IsReady ? "yes" : "no")}");
        foreach (var obstacle in verdict.Obstacles) Console.WriteLine($"  {obstacle.Message}");
        Console.WriteLine($"next: {verdict.Next}");
    }

    private static void WriteJson(UpgradeVerdict verdict) => Json.Write(new
    {
        schema = 1,
        ready = verdict.IsReady,
        level = verdict.Cluster.Level,
        way_back = verdict.CanRollBack,
        next = verdict.Next,
        obstacles = verdict.Obstacles.Select(obstacle => new { kind = obstacle.Kind, message = obstacle.Message }),
        warnings = verdict.Warnings,
        nodes = verdict.Cluster.Members.Select(member => new
        {
            node_id = member.Id,
            address = member.Address,
            state = StateOf(member),
            version = member.Reported?.Release.ToString(),
            release_level = member.Reported?.ReleaseClusterVersion,
            held_at = member.IsHeld ? member.HighestClusterVersion : null,
            needs_update = member.Reported is null ? default(bool?) : verdict.IsBehind(member),
        }),
    });

    private static string StateOf(MemberFacts member) =>
        member.Reported is not null ? "up" : member.Silence is null ? "not asked" : "no answer";
}
