using KvStore.Cli.Commands;
using KvStore.Cli.Output;
using KvStore.Redis.Commands.Dumps;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;
using KvStore.Transfer.Loading;

namespace KvStore.Cli.Transfer;

/// <summary>Tells the user of kv import what the check of a file has found, and what was imported.</summary>
internal static class ImportOutput
{
    /// <summary>Checks a file of keys.</summary>
    /// <exception cref="CliException">The file has errors.</exception>
    public static void Check(ImportPlan plan, string name, bool skipsRefused, CancellationToken cancelled) =>
        Check(plan, name, skipsRefused, (progress, skipped) => plan.Check(progress, skipped, cancelled));

    /// <summary>Checks a file of keys with a function that is given the progress line and a receiver of skipped keys.</summary>
    /// <exception cref="CliException">The file has errors.</exception>
    public static void Check(
        ImportPlan plan, string name, bool skipsRefused, Func<ProgressLine, Action<string>, ReadDiagnostics> check)
    {
        ReadDiagnostics diagnostics;
        using (var progress = new ProgressLine()) diagnostics = check(progress, key => HttpVerb.Remark($"skipping {key}"));
        PrintFindings(diagnostics, name, skipsRefused, "keys");
        if (!skipsRefused && diagnostics.Notes.Contains(RdbFile.LibrariesNote))
            throw new CliException(
                ExitCode.Failed, $"{name} has function libraries; nothing was written. --skip-refused imports only its keys.");
        if (!skipsRefused && diagnostics.Notes.Contains(RdbFile.KeyDbExpiriesNote))
            throw new CliException(
                ExitCode.Failed, $"{name} has expiries of members; nothing was written. --skip-refused imports them without.");
        if (plan is { Keys: 0, Refused: > 0 })
            throw new CliException(ExitCode.Failed, $"no key of {name} can be imported; nothing was written. Correct the file.");
        if (plan is { Keys: 0, Filtered: > 0 })
            throw new CliException(
                ExitCode.Failed, $"--bucket and --match leave out all keys of {name}; nothing was written. Check these options.");
    }

    /// <summary>Prints the notes on a checked file.</summary>
    /// <exception cref="CliException">The file has errors.</exception>
    public static void PrintFindings(ReadDiagnostics diagnostics, string name, bool skipsRefused, string things)
    {
        foreach (var note in diagnostics.Notes) HttpVerb.Remark(note);
        if (diagnostics.Mistakes.Count > 0)
            throw new CliException(
                ExitCode.Failed,
                $"{name} is refused; nothing was written. Correct this, and import it again:\n"
                + $"  {string.Join("\n  ", diagnostics.Mistakes)}" + (diagnostics.IsFull ? "\nThe rest was not checked." : "")
                + (diagnostics.HasRefusals && !skipsRefused
                    ? $"\nWith --skip-refused, {things} that cannot be stored are left out and the others are imported." : ""));
    }

    /// <summary>Reports the keys or items whose history a resumed import could not find out.</summary>
    public static int ExitCodeAfter(ImportDoubts doubts, string noun)
    {
        if (doubts.Written > 0)
            HttpVerb.Remark(
                $"warning: wrote {ProgressLine.Count(doubts.Written, $"absent {noun}")} that the interrupted run may have "
                + $"written before. If a client has deleted one of them since, delete it again. See {doubts.WrittenPath}");
        if (doubts.Kept == 0) return ExitCode.Done;
        HttpVerb.Remark(
            $"kept {ProgressLine.Count(doubts.Kept, noun)} that may differ from the file. Either clients have written them "
            + "since the interruption, or the import had not replaced them yet. To overwrite them, import them again. "
            + $"See {doubts.KeptPath}");
        return ExitCode.Unknown;
    }

    /// <summary>Prints the result. <c>end</c> is null for a dry run, and only a bulk import has a <c>backup</c>.</summary>
    public static void Print(
        bool wantsJson, ImportPlan plan, ImportPosition? end, TimeSpan took, string? backup = null, ImportDoubts? doubts = null)
    {
        var seconds = Math.Round(took.TotalSeconds, 1);
        var existing = end?.Kept - end?.Deleted;
        if (wantsJson)
        {
            Json.Write(new
            {
                schema = 1,
                outcome = end is null ? "checked" : Json.OutcomeOf(isComplete: doubts is not { Kept: > 0 }),
                keys = end?.Keys ?? plan.Keys,
                values = end?.Rows,
                buckets = plan.Buckets.Count,
                expired = end?.Expired,
                kept = existing,
                deleted = end?.Deleted,
                in_doubt = doubts?.Written + doubts?.Kept,
                repeated = plan.Repeated,
                filtered = plan.Filtered,
                refused = plan.Refused,
                seconds,
                backup,
            });
            return;
        }
        var buckets = ProgressLine.Count(plan.Buckets.Count, "bucket");
        Console.WriteLine(end is null
            ? $"checked: {ProgressLine.Count(plan.Keys, "key")} for {buckets}; nothing was written"
            : $"imported: {ProgressLine.Count(end.Keys, "key")} with {ProgressLine.Count(end.Rows, "value")} into "
                + $"{buckets} in {seconds:0.0} s");
        (long? Count, string Why)[] left =
        [
            (end?.Expired, "expired"), (existing, "there already"), (end?.Deleted, "deleted or replaced by clients meanwhile"),
            (plan.Repeated, "again in a later row"), (plan.Filtered, "by --bucket or --match"), (plan.Refused, "refused"),
        ];
        foreach (var (count, why) in left)
            if (count > 0) Console.WriteLine($"left out: {ProgressLine.Count(count.Value, "key")}, {why}");
    }
}
