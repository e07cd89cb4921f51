using KvStore.Backups.Full;
using KvStore.Backups.Restore;
using KvStore.Cli.Commands;
using KvStore.Cli.Output;
using KvStore.Core.Identity;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Cli.Backups.Restore;

/// <summary>The steps that kv up --restore and kv restore --write-plan share: survey, check, show, confirm and save.</summary>
internal static class PhysicalPlanning
{
    public static async Task<PhysicalSurvey> Survey(
        BackupFolder folder, ChosenCut cut, string? scratchParent, CancellationToken cancelled)
    {
        using var scratch = folder.IsLocal ? null : new ScratchDirectory(scratchParent ?? Path.GetTempPath());
        var place = scratch is null ? null : new ReplayOptions(RealFileSystem.Instance, scratch.Location);
        return await PhysicalSurvey.Run(folder, cut, place, cancelled);
    }

    /// <summary>Reads the whole backup, and adds what it has only in part to the plan.</summary>
    public static async Task<PhysicalPlan> WithUnfinished(
        PhysicalPlan plan, BackupFolder folder, ChosenCut cut, string? scratchParent, CancellationToken cancelled)
    {
        try
        {
            using var scratch = ScratchReplay.DirectoryFor(folder, cut, scratchParent);
            using var saved = await ScratchReplay.Run(folder, cut, scratch, cancelled);
            using var progress = new ProgressLine();
            return plan with { Unfinished = UnfinishedData.Find(saved, ShowProgress, cancelled) };

            void ShowProgress(PartitionId partition)
            {
                if (!progress.IsDue) return;
                var count = saved.Manifest.Ring.PartitionCount;
                progress.Show($"looking for unfinished imports (--quick skips it): {partition.Value + 1} of {count} partitions");
            }
        }
        catch (Exception problem) when (problem is StorageException or CliException)
        {
            var cause = problem.Message.Split(" Nothing was changed.")[0].TrimEnd('.');
            throw new CliException(
                ExitCode.Failed,
                $"the backup cannot be checked for unfinished imports: {cause}. Nothing was changed. "
                + "Make room for temporary files in a writable TMPDIR, or add --quick to skip the check.");
        }
    }

    public static string NameOf(ChosenCut cut) => cut.At is { } time ? ExactTime.Text(time) : cut.Plan.Manifest.Name;

    public static void Show(PhysicalSurvey survey, PhysicalPlan plan, TextWriter output)
    {
        var ring = WireCodec.DecodeRing(plan.Ring);
        output.WriteLine($"backup {NameOf(survey.Cut)} of cluster {survey.Saved.Cluster} becomes cluster {ring.Cluster}");
        var nodes = new TextTable("node", "rack", "was at", "starts at", "size");
        foreach (var (member, copy) in survey.Members.Zip(survey.Copies))
            nodes.Add($"{member.Id}", member.Rack, member.Address, ring.Member(member.Id)!.Address, ByteSize.Text(copy.Bytes));
        nodes.Write(output);
        foreach (var warning in WarningsOf(plan)) HttpVerb.Remark($"warning: {warning}");
        if (ring.Accounts.IsEmpty) return;
        var accounts = new TextTable("account", "enabled", "passwords", "access keys", "certificate names");
        foreach (var account in ring.Accounts.All)
            accounts.Add(
                account.Name, account.IsEnabled ? "yes" : "no", $"{account.Passwords.Length}", $"{account.AccessKeys.Length}",
                $"{account.CertificateNames.Length}");
        accounts.Write(output);
        output.WriteLine(
            $"these accounts and {ProgressLine.Count(ring.Accounts.Revoked.Length, "revoked certificate")} are restored. "
            + "Credentials that were withdrawn since then will work again");
    }

    /// <exception cref="CliException">The backup has accounts, and the user has declined.</exception>
    public static Task ConfirmAccounts(PhysicalSurvey survey, CancellationToken cancelled) =>
        survey.Saved.Accounts.IsEmpty ? Task.CompletedTask : Confirmation.Require(cancelled);

    public static IReadOnlyList<string> WarningsOf(PhysicalPlan plan) => [.. plan.Unrestored, .. plan.Unfinished];

    /// <summary>Returns what a cluster that is restored by the plan lacks, as a clause, or null.</summary>
    public static string? ShortfallOf(PhysicalPlan plan)
    {
        if (plan.Unfinished.Count > 0) return "its data is incomplete";
        return plan.Unrestored.Count > 0 ? "it has fewer copies of its data than before" : null;
    }

    /// <summary>Reads a saved plan. Returns null if it is missing or damaged, which is left to the nodes to report.</summary>
    public static PhysicalPlan? TryRead(string path)
    {
        try
        {
            return ManifestFile.ReadPlan(path, File.ReadAllBytes(path));
        }
        catch (Exception problem) when (problem is IOException or BackupException)
        {
            return null;
        }
    }

    /// <summary>Writes a new file that only its owner can read, because the ring has the password hashes.</summary>
    public static void Save(PhysicalPlan plan, string path)
    {
        try
        {
            using var file = RealFileSystem.Instance.Create(path);
            file.Append(ManifestFile.Write(plan));
            file.Sync();
        }
        catch (StorageException problem)
        {
            throw new CliException(
                ExitCode.Failed, $"{problem.Message.TrimEnd('.')}. The plan was not saved. Check the directory and its space.");
        }
    }
}
