using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Http.Contracts.Accounts;
using static KvStore.Cli.Accounts.AccountRequests;

namespace KvStore.Cli.Accounts;

/// <summary>kv account. The ring's members agree on each change, which takes effect on all nodes with the next epoch.</summary>
internal static class AccountCommands
{
    public static Command Create() => new("account", "List and change the accounts with which clients log in.")
    {
        HttpVerb.Create("list", "List the accounts.", List),
        Show(),
        HttpVerb.Create("whoami", "Show the account that kv logs in with, and its rights.", WhoAmI),
        New(),
        Alter(),
        Switch("enable", "Let a disabled account log in again.", isEnabled: true),
        Switch("disable", "Close an account's connections, and refuse its logins.", isEnabled: false),
        Drop(),
        CredentialCommands.Password(),
        CredentialCommands.Certificate(),
        CredentialCommands.AccessKey(),
    };

    private static Task<int> List(VerbContext context) => HttpVerb.Show<AccountListResponse>(context, "/v1/accounts", answer =>
    {
        var showsRules = answer.Accounts.Any(account => account.Rules.Count > 0);
        string[] titles =
            ["account", "enabled", "role", "buckets", "keys", "channels", "passwords", "certificates", "access keys"];
        var table = new TextTable(showsRules ? [.. titles, "rules"] : titles);
        foreach (var account in answer.Accounts)
        {
            object[] values =
            [
                account.Name, account.Enabled, account.Role, account.Buckets, account.Keys, account.Channels,
                account.Passwords.Count, account.CertificateNames, account.AccessKeys.Count,
            ];
            table.AddValues(showsRules ? [.. values, account.Rules] : values);
        }
        table.Write(Console.Out);
        foreach (var account in answer.Accounts) WarnOfKeys(account);
    });

    private static Command Show()
    {
        var name = NameArgument();
        return HttpVerb.Create("show", "Show an account's rights and credentials.", context =>
            HttpVerb.Show<AccountResponse>(context, PathOf(context.Parsed.GetValue(name)!), answer =>
            {
                var account = answer.Account;
                var table = TableOf([("name", account.Name), ("enabled", account.Enabled), .. RightsOf(account)]);
                if (account.Anonymous) table.AddValues("anonymous", account.Anonymous);
                foreach (var password in account.Passwords) table.Add("password", $"{password.Id}, created {password.Created}");
                foreach (var certificate in account.CertificateNames) table.Add("certificate", certificate);
                foreach (var key in account.AccessKeys) table.Add("access key", $"{key.Id}, created {key.Created}");
                table.Write(Console.Out);
                WarnOfKeys(account);
            }), name);
    }

    private static Task<int> WhoAmI(VerbContext context) => HttpVerb.Show<WhoAmIResponse>(
        context, "/v1/whoami", answer => TableOf([("name", answer.Name), .. RightsOf(answer)]).Write(Console.Out));

    private static Command New()
    {
        var name = NameArgument();
        var rights = new RightsOptions(isNew: true);
        var password = new PasswordOptions();
        var none = new Option<bool>("--no-password") { Description = "create it without a password" };
        var certificates = new Option<string[]>("--certificate")
        {
            Description = "the name (CN) of client certificates that log in as it. No password is then asked for",
        };
        return HttpVerb.Create("create", "Create an account.", async context =>
        {
            var parsed = context.Parsed;
            var request = rights.RequestOf(parsed);
            if (parsed.GetValue(certificates) is [_, ..] names) request = request with { CertificateNames = names };
            if (parsed.GetValue(none) && password.IsGiven(parsed))
                throw new CliException(ExitCode.Usage, "--no-password excludes the other password options; nothing was changed.");
            if (password.IsGiven(parsed) || !(parsed.GetValue(none) || request.CertificateNames is not null))
            {
                var given = await password.Read(parsed, context.Cancelled);
                request = request with { Password = given, GeneratePassword = given is null };
            }
            var account = parsed.GetValue(name)!;
            return await Change(
                context, HttpMethod.Put, PathOf(account), request, reply => $"created: account {account}{RightsIn(reply)}");
        }, [name, .. rights.Symbols, certificates, .. password.Symbols, none]);
    }

    private static Command Alter()
    {
        var name = NameArgument();
        var rights = new RightsOptions(isNew: false);
        var anonymous = new Option<bool?>("--anonymous")
        {
            Description = "whether default admits all clients without a login: true, which removes its passwords, or false",
        };
        return HttpVerb.Create("alter", "Change an account's role, rules or patterns.", context =>
        {
            var account = context.Parsed.GetValue(name)!;
            var request = rights.RequestOf(context.Parsed) with { Anonymous = context.Parsed.GetValue(anonymous) };
            return request == new AccountRequest()
                ? throw new CliException(
                    ExitCode.Usage, "give --role, --bucket, --key, --channel or --commands; nothing was changed.")
                : Change(
                    context, HttpMethod.Patch, PathOf(account), request, reply => $"altered: account {account}{RightsIn(reply)}");
        }, [name, .. rights.Symbols, anonymous]);
    }

    private static Command Switch(string verb, string description, bool isEnabled)
    {
        var name = NameArgument();
        return HttpVerb.Create(verb, description, context => Change(
            context, HttpMethod.Patch, PathOf(context.Parsed.GetValue(name)!), new AccountRequest { Enabled = isEnabled },
            _ => $"{verb}d: account {context.Parsed.GetValue(name)}"), name);
    }

    private static Command Drop()
    {
        var name = NameArgument();
        return HttpVerb.Create("drop", "Drop an account, and close its connections. No data is deleted.", context => Change(
            context, HttpMethod.Delete, PathOf(context.Parsed.GetValue(name)!), body: null,
            _ => $"dropped: account {context.Parsed.GetValue(name)}"), name);
    }

    private static TextTable TableOf(IEnumerable<(string Title, object Value)> rows)
    {
        var table = new TextTable("field", "value");
        foreach (var (title, value) in rows) table.AddValues(title, value);
        return table;
    }

    private static string RightsIn(AccountChangeResponse answer) => answer.Account is { } account
        ? $" ({string.Join("; ", RightsOf(account).Select(row => $"{row.Title} {OrNone(TextTable.CellOf(row.Value))}"))})"
        : "";

    private static IEnumerable<(string Title, object Value)> RightsOf(IAccountRights account)
    {
        yield return ("role", account.Role);
        yield return ("buckets", account.Buckets);
        yield return ("keys", account.Keys);
        yield return ("channels", account.Channels);
        if (account.Rules.Count > 0) yield return ("rules", account.Rules);
    }

    private static string OrNone(string text) => text.Length > 0 ? text : "none";

    private static void WarnOfKeys(AccountDetails account)
    {
        foreach (var key in account.AccessKeys.Where(key => !key.Usable))
            HttpVerb.Remark($"warning: {CredentialCommands.Unusable(account.Name, key.Id)}");
    }
}
