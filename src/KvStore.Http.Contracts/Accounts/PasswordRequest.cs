namespace KvStore.Http.Contracts.Accounts;

/// <summary>The body of <c>POST /v1/accounts/{account}/passwords</c>.</summary>
internal sealed class PasswordRequest
{
    public string? Password { get; init; }

    public bool GeneratePassword { get; init; }

    /// <summary>Whether the account's other passwords are removed in the same change.</summary>
    public bool Replace { get; init; }
}
