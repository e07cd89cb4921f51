using KvStore.Backups.Full;
using KvStore.Cli.Accounts;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Accounts;
using KvStore.Http.Contracts.Restore;
using KvStore.Wire;

namespace KvStore.Cli.Backups.Restore;

/// <summary>
/// Adds a backup's accounts and revoked certificates to the cluster, in one change. That change must be the last request of a
/// restore, because it can revoke the restore's own login.
/// </summary>
internal static class AccountsRestore
{
    private const string Route = "/v1/restore/accounts";

    /// <summary>Runs kv restore --accounts.</summary>
    public static async Task<int> Run(BackupManifest manifest, RestoreRequest request, VerbContext context)
    {
        var saved = manifest.Ring.Accounts;
        if (saved.IsEmpty)
            throw new CliException(
                ExitCode.Failed,
                $"backup {manifest.Name} has no accounts; nothing was changed. --backup NAME chooses another backup.");
        var plan = await Plan(manifest, context);
        var warnings = Show(manifest, plan, context.WantsJson ? Console.Error : Console.Out);
        if (request.IsDryRun) return End("planned", "nothing was changed (--dry-run)", answer: null);
        if (!request.IsConfirmed) await Confirmation.Require(context.Cancelled);
        try
        {
            var answer = await Apply(manifest, context);
            var outcome = Json.OutcomeOf(HttpVerb.IsAppliedEverywhere(answer));
            return End(outcome, "done: the accounts are restored", answer);
        }
        catch (OperationCanceledException)
        {
            throw new CliException(ExitCode.Unknown, "stopped; the accounts may or may not be restored. Run the command again.");
        }

        int End(string outcome, string message, AccountChangeResponse? answer)
        {
            if (context.WantsJson)
                Json.Write(new
                {
                    schema = 1,
                    outcome,
                    message,
                    backup = manifest.Name,
                    accounts = Json.AsInApi(plan.Accounts),
                    revoked_certificates = saved.Revoked.Length,
                    unconfirmed = answer?.Unconfirmed ?? [],
                    warnings,
                });
            else Console.WriteLine(message);
            return answer is { } reply ? HttpVerb.ExitCodeOfChange(context, reply) : ExitCode.Done;
        }
    }

    /// <summary>Returns what would happen to each account. It changes nothing.</summary>
    public static Task<AccountsPlanResponse> Plan(BackupManifest manifest, VerbContext context) =>
        Post<AccountsPlanResponse>($"{Route}/plan", manifest, context);

    public static Task<AccountChangeResponse> Apply(BackupManifest manifest, VerbContext context) =>
        Post<AccountChangeResponse>(Route, manifest, context);

    /// <summary>Prints the plan and its warnings, and returns the warnings.</summary>
    public static List<string> Show(BackupManifest manifest, AccountsPlanResponse plan, TextWriter output)
    {
        var saved = manifest.Ring.Accounts;
        output.WriteLine(
            $"backup {manifest.Name} has {ProgressLine.Count(saved.Accounts.Length, "account")} "
            + $"and {ProgressLine.Count(saved.Revoked.Length, "revoked certificate")}");
        var table = new TextTable("account", "action");
        foreach (var account in plan.Accounts) table.Add(account.Name, account.Action);
        table.Write(output);
        List<string> warnings =
        [
            .. from account in plan.Accounts
               from key in account.UnusableAccessKeys
               select CredentialCommands.Unusable(account.Name, key),
        ];
        if (!saved.IsUsableAdmin(saved.Default))
            warnings.Add(
                "the account default is restricted or disabled in the backup. Afterwards, log in with one of its admins.");
        foreach (var warning in warnings) HttpVerb.Remark($"warning: {warning}");
        return warnings;
    }

    private static async Task<T> Post<T>(string path, BackupManifest manifest, VerbContext context)
        where T : ApiResponse
    {
        using var node = (await context.Cluster.AnyNode(context.Cancelled)).Endpoint;
        var body = new ByteArrayContent(WireCodec.EncodeAccounts(manifest.Ring.Accounts));
        return await node.Send<T>(HttpMethod.Post, path, body, context.Cancelled);
    }
}
