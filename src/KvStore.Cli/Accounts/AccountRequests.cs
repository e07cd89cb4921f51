using System.CommandLine;
using System.Net.Http.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Core.Accounts;
using KvStore.Http.Contracts;
using KvStore.Http.Contracts.Accounts;

namespace KvStore.Cli.Accounts;

/// <summary>Sends the requests of kv account and kv cert revoke, and prints their results.</summary>
internal static class AccountRequests
{
    public static Argument<string> NameArgument()
    {
        var name = new Argument<string>("name") { Description = "the name of the account" };
        name.Validators.Add(result =>
        {
            if (!Account.IsName(result.GetValueOrDefault<string>() ?? ""))
                result.AddError(
                    $"An account name has 1 to {Account.MaxNameLength} letters, digits, '.', '_', '@' and '-', "
                    + "and begins with a letter or a digit.");
        });
        return name;
    }

    public static string PathOf(string account) => $"/v1/accounts/{Uri.EscapeDataString(account)}";

    /// <param name="context">The invocation.</param>
    /// <param name="method">The request's method.</param>
    /// <param name="path">The request's path.</param>
    /// <param name="body">The request's JSON body; null for none.</param>
    /// <param name="done">Describes the completed change.</param>
    public static async Task<int> Change(
        VerbContext context, HttpMethod method, string path, object? body, Func<AccountChangeResponse, string> done)
    {
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            using var content = body is null ? null : JsonContent.Create(body, options: ApiJson.Options);
            var answer = await endpoint.Send<AccountChangeResponse>(method, path, content, context.Cancelled);
            return HttpVerb.Say(context, answer, reply => string.Join('\n', ((string?[])
            [
                done(reply),
                Line(reply.Password, "password (shown only now)"),
                Line(reply.AccessKeyId, "access key id"),
                Line(reply.SecretAccessKey, "secret access key (shown only now)"),
            ]).OfType<string>()));
        }
    }

    private static string? Line(string? value, string label) => value is null ? null : $"{label}: {value}";
}
