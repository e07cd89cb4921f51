using System.Text.Json.Serialization;
using KvStore.Http.Contracts.Outcomes;

namespace KvStore.Http.Contracts.Accounts;

/// <summary>The response to <c>GET /v1/whoami</c>.</summary>
internal sealed record WhoAmIResponse(
    string Name, string Role, IReadOnlyList<string> Buckets, IReadOnlyList<string> Keys, IReadOnlyList<string> Channels,
    IReadOnlyList<string> Rules) : ApiResponse, IAccountRights;

/// <summary>The response to <c>GET /v1/accounts</c>.</summary>
internal sealed record AccountListResponse(string Epoch, IReadOnlyList<AccountDetails> Accounts) : ApiResponse;

/// <summary>The response to <c>GET /v1/accounts/{account}</c>.</summary>
internal sealed record AccountResponse(string Epoch, AccountDetails Account) : ApiResponse;

/// <summary>The response to a change of an account or of the revoked certificates. Only it has a new secret.</summary>
internal sealed record AccountChangeResponse(string Outcome, string Message, string Epoch)
    : ChangeResponse(Outcome, Message, Epoch)
{
    /// <summary>The account after a completed change, unless it was dropped.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public AccountDetails? Account { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PasswordId { get; init; }

    /// <summary>A password that the node has generated.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Password { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AccessKeyId { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SecretAccessKey { get; init; }

    /// <summary>The default would print the secrets.</summary>
    public override string ToString() => $"a change of the accounts: {Outcome}";
}
