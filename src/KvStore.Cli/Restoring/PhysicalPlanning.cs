using KvStore.Cli.Backups;
using KvStore.Cli.Commands;
using KvStore.Cli.Output;
using KvStore.Data.Archives;
using KvStore.Data.Backups;
using KvStore.Storage;
using KvStore.Storage.Vfs;
using KvStore.Wire;

namespace KvStore.Cli.Restoring;

/// <summary>The steps that kv up --restore and kv restore --write-plan share: survey, show, confirm and save.</summary>
internal static class PhysicalPlanning
{
    public static async Task<PhysicalSurvey> Survey(
        BackupFolder folder, ChosenCut cut, string? scratchParent, CancellationToken cancelled)
    {
        using var scratch = folder.IsLocal ? null : new ScratchDirectory(scratchParent ?? Path.GetTempPath());
        var place = scratch is null ? null : new ReplayOptions(RealFileSystem.Instance, scratch.Location);
        return await PhysicalSurvey.Run(folder, cut, place, cancelled);
    }

    public static string NameOf(ChosenCut cut) => cut.At is { } time ? TimeText.Exact(time) : cut.Plan.Manifest.Name;

    public static void Show(PhysicalSurvey survey, PhysicalPlan plan, TextWriter output)
    {
        var ring = WireCodec.DecodeRing(plan.Ring);
        output.WriteLine($"backup {NameOf(survey.Cut)} of cluster {survey.Saved.Cluster} becomes cluster {ring.Cluster}");
        var nodes = new TextTable("node", "rack", "was at", "starts at", "size");
        foreach (var (member, copy) in survey.Members.Zip(survey.Copies))
            nodes.Add($"{member.Id}", member.Rack, member.Address, ring.Member(member.Id)!.Address, ByteSize.Text(copy.Bytes));
        nodes.Write(output);
        foreach (var warning in survey.Warnings) HttpVerb.Remark($"warning: {warning}");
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
