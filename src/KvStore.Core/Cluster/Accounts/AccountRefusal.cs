namespace KvStore.Core.Accounts;

/// <summary>Why an <see cref="AccountChange"/> was refused.</summary>
/// <param name="Problem">The kind of refusal.</param>
/// <param name="Reason">One or more sentences for the operator.</param>
internal sealed record AccountRefusal(AccountProblem Problem, string Reason)
{
    public string Message => $"{Reason} Nothing was changed.";
}

/// <summary>The kinds of <see cref="AccountRefusal"/>.</summary>
internal enum AccountProblem : byte
{
    /// <summary>The account itself breaks a rule.</summary>
    Invalid = 1,
    NotFound,

    /// <summary>The change conflicts with the state of the catalogue or of the cluster.</summary>
    Conflict,
}
