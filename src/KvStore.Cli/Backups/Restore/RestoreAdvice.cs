using System.Text.RegularExpressions;
using KvStore.Backups.Restore;

namespace KvStore.Cli.Backups.Restore;

/// <summary>What kv restore advises before a slow restore, and after a failed one. Pure.</summary>
internal static partial class RestoreAdvice
{
    /// <summary>Smaller copies are restored in seconds either way.</summary>
    private const long SlowFromBytes = 32 << 20;

    /// <summary>Returns the hint for a full restore that nodes could do from the backup's files, or null.</summary>
    public static string? FasterWay(ChosenCut cut)
    {
        var nodes = cut.Plan.Nodes;
        if (cut.Stamp == 0 || cut.Plan.Manifest.Doubts.Count > 0 || nodes.Sum(node => node.Bytes) < SlowFromBytes) return null;
        if (PhysicalSurvey.ProblemOf(cut.Plan.Manifest.Ring, nodes.Select(node => node.Base.Node).ToHashSet()) is not null)
            return null;
        return "hint: this writes every key again. A new cluster starts much faster from the backup's files: "
            + $"use --write-plan FILE, or {Installation.Kv} up --restore on one machine";
    }

    /// <summary>Describes a failure while writing. A step's own "nothing was changed" is not true of the restore.</summary>
    /// <param name="problem">What has ended the last step.</param>
    /// <param name="hasChanged">Whether an earlier step may have changed the cluster.</param>
    /// <param name="again">How to repeat the command.</param>
    public static CliException Failure(Exception problem, bool hasChanged, string again)
    {
        var cause = NothingChanged().Replace(problem.Message, "");
        if (!hasChanged && problem is CliException { ExitCode: ExitCode.Failed })
            return new CliException(ExitCode.Failed, $"the restore was refused; nothing was changed.\n{cause}");
        var why = problem is OperationCanceledException ? "" : $"\nIts last step ended with: {cause}";
        return new CliException(
            ExitCode.Unknown, $"the restore was interrupted, and is incomplete. Run the same command {again} to finish it.{why}");
    }

    [GeneratedRegex(@"[.;,] [Nn]othing was (changed|written|done)(?=[.;]|$)")]
    private static partial Regex NothingChanged();
}
