using System.CommandLine;
using System.Text.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using static KvStore.Cli.Accounts.AccountRequests;

namespace KvStore.Cli.Accounts;

/// <summary>kv account. The ring's members agree on each change, which takes effect on all nodes with the next epoch.</summary>
internal static class AccountCommands
{
    private static readonly string[] RightsFields = ["role", "buckets", "keys", "channels"];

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

    private static Task<int> List(VerbContext context) => HttpVerb.Show(context, "/v1/accounts", answer =>
    {
        string[] rules = answer.Items("accounts").Any(account => account.Items("rules").Any()) ? ["rules"] : [];
        var table = new TextTable(["account", "enabled", .. RightsFields, "passwords", "certificates", "access keys", .. rules]);
        foreach (var account in answer.Items("accounts"))
            table.Add(
            [
                account.Text("name"), account.Text("enabled"), .. RightsFields.Select(field => account.Text(field)),
                $"{account.Items("passwords").Count()}", account.Text("certificate_names"),
                $"{account.Items("access_keys").Count()}", .. rules.Select(field => account.Text(field)),
            ]);
        table.Write(Console.Out);
        foreach (var account in answer.Items("accounts")) WarnOfKeys(account);
    });

    private static Command Show()
    {
        var name = NameArgument();
        return HttpVerb.Create("show", "Show an account's rights and credentials.", context =>
            HttpVerb.Show(context, PathOf(context.Parsed.GetValue(name)!), answer =>
            {
                var account = answer.GetProperty("account");
                var table = TableOf(account, ["name", "enabled", .. RightsFields]);
                if (account.Is("anonymous")) table.Add("anonymous", account.Text("anonymous"));
                foreach (var password in account.Items("passwords")) table.Add("password", Credential(password));
                foreach (var certificate in account.Items("certificate_names")) table.Add("certificate", certificate.ToString());
                foreach (var key in account.Items("access_keys")) table.Add("access key", Credential(key));
                table.Write(Console.Out);
                WarnOfKeys(account);
            }), name);
    }

    private static Task<int> WhoAmI(VerbContext context) =>
        HttpVerb.Show(context, "/v1/whoami", answer => TableOf(answer, ["name", .. RightsFields]).Write(Console.Out));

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
            var fields = rights.FieldsOf(parsed);
            if (parsed.GetValue(certificates) is [_, ..] names) fields["certificate_names"] = names;
            if (parsed.GetValue(none) && password.IsGiven(parsed))
                throw new CliException(ExitCode.Usage, "--no-password excludes the other password options; nothing was changed.");
            if (password.IsGiven(parsed) || !(parsed.GetValue(none) || fields.ContainsKey("certificate_names")))
            {
                if (await password.Read(parsed, context.Cancelled) is { } given) fields["password"] = given;
                else fields["generate_password"] = true;
            }
            var account = parsed.GetValue(name)!;
            return await Change(
                context, HttpMethod.Put, PathOf(account), fields, reply => $"created: account {account}{RightsIn(reply)}");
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
            var fields = rights.FieldsOf(context.Parsed);
            if (context.Parsed.GetValue(anonymous) is { } isOpen) fields["anonymous"] = isOpen;
            return fields.Count == 0
                ? throw new CliException(
                    ExitCode.Usage, "give --role, --bucket, --key, --channel or --commands; nothing was changed.")
                : Change(
                    context, HttpMethod.Patch, PathOf(account), fields, reply => $"altered: account {account}{RightsIn(reply)}");
        }, [name, .. rights.Symbols, anonymous]);
    }

    private static Command Switch(string verb, string description, bool isEnabled)
    {
        var name = NameArgument();
        return HttpVerb.Create(verb, description, context => Change(
            context, HttpMethod.Patch, PathOf(context.Parsed.GetValue(name)!), new { enabled = isEnabled },
            _ => $"{verb}d: account {context.Parsed.GetValue(name)}"), name);
    }

    private static Command Drop()
    {
        var name = NameArgument();
        return HttpVerb.Create("drop", "Drop an account, and close its connections. No data is deleted.", context => Change(
            context, HttpMethod.Delete, PathOf(context.Parsed.GetValue(name)!), body: null,
            _ => $"dropped: account {context.Parsed.GetValue(name)}"), name);
    }

    private static TextTable TableOf(JsonElement account, string[] fields)
    {
        var table = new TextTable("field", "value");
        foreach (var field in WithRules(account, fields)) table.Add(field, account.Text(field));
        return table;
    }

    private static string RightsIn(JsonElement answer) => answer.TryGetProperty("account", out var account)
        ? $" ({string.Join("; ", WithRules(account, RightsFields).Select(field => $"{field} {OrNone(account.Text(field))}"))})"
        : "";

    private static string[] WithRules(JsonElement account, string[] fields) =>
        account.Items("rules").Any() ? [.. fields, "rules"] : fields;

    private static string OrNone(string text) => text.Length > 0 ? text : "none";

    private static string Credential(JsonElement credential) => $"{credential.Text("id")}, created {credential.Text("created")}";

    private static void WarnOfKeys(JsonElement account)
    {
        foreach (var key in account.Items("access_keys").Where(key => !key.Is("usable")))
            HttpVerb.Remark($"warning: {CredentialCommands.Unusable(account.Text("name"), key.Text("id"))}");
    }
}
