using System.Text;
using KvStore.Core.Accounts;
using KvStore.Node;
using KvStore.Node.Accounts;
using KvStore.Node.RingOwner;
using KvStore.Ports.Security;
using KvStore.Testing;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Tests how the nodes of a cluster agree on its accounts.</summary>
public sealed class AccountAgreementSpec : IAsyncLifetime
{
    private static readonly Caller Caller = new(new LoginPort("redis", ""), Remote: null);

    private KvTestCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await ClusterFixture.Start(3);

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Changes_made_at_all_nodes_at_once_are_not_refused_and_reach_every_node()
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, 3).Select(node => Change(node, Create($"app{node}"))));
        // A node that learns of a later epoch than its own proposal's cannot tell whether that won.
        foreach (var answer in answers) Assert.NotEqual(RingCommands.Outcome.Refused, answer.Outcome);
        Assert.Equal(RingCommands.Outcome.Done, (await Change(0, Create("last"))).Outcome);
        foreach (var (made, _) in answers.Index().Where(answer => answer.Item.Outcome == RingCommands.Outcome.Done))
            for (var node = 0; node < 3; node++)
                Assert.NotNull((await LogIn(node, $"app{made}")).Login);
    }

    [Fact]
    [Trait("Run", "Release")]
    public async Task A_node_that_was_down_never_admits_an_account_that_was_dropped_meanwhile()
    {
        await Change(0, Create("app"));
        await Change(0, Create("other"));
        var running = (await LogIn(1, "app")).Login!;
        var down = Node(2).Settings.Id;
        await _cluster.StopAsync(2);
        var unconfirmed = (await Change(0, new AccountChange.Drop(["app"]))).Unconfirmed;
        Assert.Contains(down, unconfirmed);
        Assert.True(running.Revoked.IsCancellationRequested || unconfirmed.Contains(Node(1).Settings.Id));
        await HangGuard.Until(() => running.Revoked.IsCancellationRequested, "the running node revokes the login");

        await _cluster.StopAsync(0);
        await _cluster.StopAsync(1);
        await _cluster.RestartAsync(2);
        Assert.NotNull(Node(2).Ring.Accounts.Find("app"));
        Assert.Equal(LoginFailure.Unconfirmed, (await LogIn(2, "app")).Failure);

        await _cluster.RestartAsync(1);
        LoginResult result;
        while ((result = await LogIn(2, "app")).Failure == LoginFailure.Unconfirmed) Assert.False(Node(2).Stopped.IsCompleted);
        Assert.Equal(LoginFailure.Wrong, result.Failure);
        Assert.NotNull((await LogIn(2, "other")).Login);
    }

    private static AccountChange.Create Create(string name) =>
        new(new Account(name, Rights.Of(Role.Write)) { Passwords = [AccountsFixture.HashOf(AccountsFixture.PasswordOf(name))] });

    private KvNode Node(int node) => _cluster.NodeAt(node).Node!;

    private Task<RingCommands.Answered> Change(int node, AccountChange change) =>
        new AccountChanges(Node(node).RingOwner).Make(change);

    private ValueTask<LoginResult> LogIn(int node, string name) =>
        Node(node).Accounts.LogIn(Caller, name, Encoding.UTF8.GetBytes(AccountsFixture.PasswordOf(name)));
}
