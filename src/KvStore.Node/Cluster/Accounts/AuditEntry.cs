namespace KvStore.Node.Accounts;

/// <summary>One line of the audit log. No field may contain a secret.</summary>
/// <param name="Time">When it happened, by this node's clock.</param>
/// <param name="Account">Who did it.</param>
/// <param name="Address">The client's address and port.</param>
/// <param name="Port">The port that the client used: redis, http, console, remoting or dynamodb.</param>
/// <param name="Action">What was asked for, such as <c>login</c> or <c>bucket drop</c>.</param>
/// <param name="Detail">The action's target and arguments, or the reason for a failed login.</param>
/// <param name="Outcome"><c>done</c>, <c>refused</c>, <c>denied</c>, <c>unknown</c>, or <c>failed</c> for a login.</param>
internal sealed record AuditEntry(
    DateTimeOffset Time, string Account, string Address, string Port, string Action, string Detail, string Outcome)
{
    public const string UnknownAccount = "(unknown)", LoginAction = "login";

    /// <summary>The length to which each field is cut, in characters.</summary>
    public const int MaxText = 1024;
}

/// <summary>How an administrative request ended.</summary>
internal enum AuditOutcome : byte
{
    Done,

    /// <summary>It was invalid or impossible. Nothing was changed.</summary>
    Refused,

    /// <summary>The account lacks the right. Nothing was changed.</summary>
    Denied,

    /// <summary>It may have taken effect.</summary>
    Unknown,
}
