using KvStore.Backups.Full;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Http.Contracts.Restore;

namespace KvStore.Cli.Backups.Restore;

/// <summary>
/// The last step of a full restore, which restores the accounts and revoked certificates. Not thread-safe.
/// <para>Invariant: the repeat of a finished restore changes no account, so that a script cannot bring back credentials that were
/// withdrawn since.</para>
/// </summary>
internal sealed class AccountsStep
{
    private readonly BackupManifest _manifest;
    private readonly VerbContext _context;
    private readonly bool _isRepeat;

    /// <summary>Null if the restore leaves the accounts alone.</summary>
    private readonly AccountsPlanResponse? _plan;

    private AccountsStep(BackupManifest manifest, VerbContext context, bool isRepeat, AccountsPlanResponse? plan)
    {
        _manifest = manifest;
        _context = context;
        _isRepeat = isRepeat;
        _plan = plan;
    }

    public bool IsDone { get; private set; }

    /// <summary>Checks that the cluster would accept the accounts. It changes nothing.</summary>
    public static async Task<AccountsStep> Plan(
        BackupManifest manifest, RestoreRequest request, bool isRepeat, VerbContext context)
    {
        var isNeeded = request.Selection.IsWhole && !request.SkipsAccounts && !manifest.Ring.Accounts.IsEmpty;
        try
        {
            return new AccountsStep(manifest, context, isRepeat, isNeeded ? await AccountsRestore.Plan(manifest, context) : null);
        }
        catch (CliException problem)
        {
            throw new CliException(
                ExitCode.Failed,
                $"the backup's accounts cannot be restored; nothing was changed. {problem.Message} "
                + "--without-accounts restores the rest.");
        }
    }

    /// <summary>Prints the plan and its warnings, and returns the warnings.</summary>
    public List<string> Show(TextWriter output) =>
        _plan is { } plan && !_isRepeat ? AccountsRestore.Show(_manifest, plan, output) : [];

    /// <summary>Runs the step after all data is restored, and returns the exit code of the restore.</summary>
    public async Task<int> Run()
    {
        if (_plan is not { } plan) return ExitCode.Done;
        if (_isRepeat) return plan.Missing == true ? ReportMissing() : ExitCode.Done;
        try
        {
            var answer = await AccountsRestore.Apply(_manifest, _context);
            IsDone = true;
            return HttpVerb.ExitCodeOfChange(_context, answer);
        }
        catch (Exception problem) when (problem is CliException or OperationCanceledException)
        {
            throw new CliException(
                ExitCode.Unknown,
                $"the data is restored, but the accounts and revoked certificates may not be. {problem.Message} "
                + "Restore them with --accounts before you admit clients.");
        }
    }

    /// <summary>The earlier run may have been killed just before this step.</summary>
    private static int ReportMissing()
    {
        HttpVerb.Remark(
            "no account or revoked certificate of the cluster is as in the backup; they were not changed. "
            + "Restore them with --accounts, or add --without-accounts.");
        return ExitCode.Unknown;
    }
}
