namespace Bank;

internal interface IAccountCommand
{
    string Account { get; }
}

internal sealed record Deposit(string Account, string Id, long Amount) : IAccountCommand;

internal sealed record GetBalance(string Account) : IAccountCommand;

internal sealed record Balance(long Amount, int Deposits);

/// <summary>The event.</summary>
internal sealed record Deposited(string Id, long Amount)
{
    public const string Tag = "deposit";
}

/// <summary>The snapshot.</summary>
internal sealed record AccountState(long Balance, string[] Deposits);

/// <summary>The projection's result, with the offset of the last event that it includes.</summary>
internal sealed record Totals(long Offset = 0, long Deposits = 0, long Amount = 0);
