namespace KvStore.Listeners.Tests.Accounts;

/// <summary>
/// Sends every command, route and message to a real node under every account of <see cref="AccountsFixture"/>. Each port's part
/// enumerates the product's own tables, so it fails for a new request that has no rule or no expectation.
/// </summary>
public sealed partial class EveryRightSpec(AccountsFixture node) : IClassFixture<AccountsFixture>
{
    private AccountsFixture Fixture => node;

    public static TheoryData<string> AccountNames => [.. AccountsFixture.Accounts.Keys];
}
