using System.CommandLine;
using System.Net.Http.Json;
using System.Text.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Core.Accounts;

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
        VerbContext context, HttpMethod method, string path, object? body, Func<JsonElement, string> done)
    {
        var (endpoint, _) = await context.Cluster.AnyNode(context.Cancelled);
        using (endpoint)
        {
            using var content = body is null ? null : JsonContent.Create(body);
            var answer = await endpoint.Send(method, path, content, context.Cancelled);
            return HttpVerb.Say(context, answer, reply => string.Join('\n', ((string?[])
            [
                $"{done(reply)}, from ring {reply.Text("epoch")} on",
                Line(reply, "password", "password (shown only now)"),
                Line(reply, "access_key_id", "access key id"),
                Line(reply, "secret_access_key", "secret access key (shown only now)"),
            ]).OfType<string>()));
        }
    }

    private static string? Line(JsonElement answer, string field, string label) =>
        answer.Text(field) is { Length: > 0 } value ? $"{label}: {value}" : null;
}
