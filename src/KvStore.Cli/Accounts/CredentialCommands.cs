using System.CommandLine;
using KvStore.Cli.Commands;
using KvStore.Http.Contracts.Accounts;
using static KvStore.Cli.Accounts.AccountRequests;

namespace KvStore.Cli.Accounts;

/// <summary>kv account password|certificate|access-key add|remove.</summary>
internal static class CredentialCommands
{
    public static Command Password() => new("password", "Add and remove passwords. An account can have two at a time.")
    {
        AddPassword(), RemovePassword(),
    };

    public static Command Certificate() => new("certificate", "Add and remove the names of an account's client certificates.")
    {
        ChangeCertificate("add", "Let client certificates with this name log in as the account.", HttpMethod.Post, "added"),
        ChangeCertificate("remove", "Remove a certificate name, and close its connections.", HttpMethod.Delete, "removed"),
    };

    public static Command AccessKey() => new("access-key", "Add and remove the keys with which an account signs requests.")
    {
        AddAccessKey(), RemoveAccessKey(),
    };

    /// <summary>Returns the warning for an access key that a cluster cannot decrypt.</summary>
    public static string Unusable(string account, string id) =>
        $"the access key {id} of account {account} does not work, because it was encrypted with another kv-store.cluster.secret. "
        + $"Set that secret on every node, or replace the key with {Installation.Kv} account access-key.";

    private static Command AddPassword()
    {
        var name = NameArgument();
        var password = new PasswordOptions();
        var replace = new Option<bool>("--replace") { Description = "remove its other passwords, and close their connections" };
        return HttpVerb.Create("add", "Add a password. The one that the account has keeps working.", async context =>
        {
            var account = context.Parsed.GetValue(name)!;
            var replaces = context.Parsed.GetValue(replace);
            var given = await password.Read(context.Parsed, context.Cancelled);
            return await Change(
                context, HttpMethod.Post, $"{PathOf(account)}/passwords",
                new PasswordRequest { Password = given, GeneratePassword = given is null, Replace = replaces },
                reply => $"{(replaces ? "set" : "added")}: password {reply.PasswordId} of account {account}");
        }, [name, .. password.Symbols, replace]);
    }

    private static Command RemovePassword()
    {
        var name = NameArgument();
        var id = IdArgument(
            "its id in kv account show (default: the older of two)",
            text => text.Length == 8 && text.All(char.IsAsciiHexDigitLower));
        id.Arity = ArgumentArity.ZeroOrOne;
        return HttpVerb.Create("remove", "Remove a password, and close the connections that logged in with it.", context =>
        {
            var account = context.Parsed.GetValue(name)!;
            var given = context.Parsed.GetValue(id);
            return Change(
                context, HttpMethod.Delete, $"{PathOf(account)}/passwords/{given ?? "older"}", body: null,
                _ => $"removed: {(given is null ? "the older password" : $"password {given}")} of account {account}");
        }, name, id);
    }

    private static Command ChangeCertificate(string verb, string description, HttpMethod method, string done)
    {
        var name = NameArgument();
        var commonName = new Argument<string>("cn") { Description = "the common name (CN), as given to kv cert client --name" };
        return HttpVerb.Create(verb, description, context =>
        {
            var account = context.Parsed.GetValue(name)!;
            var given = context.Parsed.GetValue(commonName)!;
            return Change(
                context, method, $"{PathOf(account)}/certificates?name={Uri.EscapeDataString(given)}", body: null,
                _ => $"{done}: certificate name {given} of account {account}");
        }, name, commonName);
    }

    private static Command AddAccessKey()
    {
        var name = NameArgument();
        return HttpVerb.Create("add", "Make an access key, and print its secret once.", context => Change(
            context, HttpMethod.Post, $"{PathOf(context.Parsed.GetValue(name)!)}/access-keys", body: null,
            _ => $"added: an access key of account {context.Parsed.GetValue(name)}"), name);
    }

    private static Command RemoveAccessKey()
    {
        var name = NameArgument();
        var id = IdArgument(
            "its id in kv account show",
            text => text.Length > 0 && text.All(letter => char.IsAsciiLetterUpper(letter) || char.IsAsciiDigit(letter)));
        return HttpVerb.Create("remove", "Remove an access key.", context =>
        {
            var account = context.Parsed.GetValue(name)!;
            var given = context.Parsed.GetValue(id);
            return Change(
                context, HttpMethod.Delete, $"{PathOf(account)}/access-keys/{given}", body: null,
                _ => $"removed: access key {given} of account {account}");
        }, name, id);
    }

    /// <summary>An invalid id is not repeated in the error, because it may be the secret itself.</summary>
    private static Argument<string?> IdArgument(string description, Func<string, bool> isId)
    {
        var id = new Argument<string?>("id") { Description = description, Arity = ArgumentArity.ExactlyOne };
        id.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && !isId(token.Value))
                result.AddError("This is not an id. kv account show lists them.");
        });
        return id;
    }
}
