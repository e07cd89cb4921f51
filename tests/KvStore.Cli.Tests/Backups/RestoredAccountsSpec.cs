using KvStore.Core.Accounts;

namespace KvStore.Cli.Backups;

/// <summary>A full restore ends with the backup's accounts and revoked certificates.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class RestoredAccountsSpec : IAsyncLifetime
{
    private CommandNode _source = null!;
    private CommandNode _target = null!;

    private string Folder => _source.PathOf("backups");

    public async Task InitializeAsync()
    {
        _source = await CommandNode.Start();
        _target = await CommandNode.Start();
        _source.Ask("default", "SET fruit pear");
        await _source.CreateAccount("root", Rights.Of(Role.Admin));
        await _source.Kv("cert revoke --issuer CN=old --serial 0a");
    }

    public async Task DisposeAsync()
    {
        await _source.DisposeAsync();
        await _target.DisposeAsync();
    }

    [Fact]
    public async Task A_full_restore_succeeds_although_it_disables_its_own_account()
    {
        await _source.Kv("account disable default");
        await _source.KvAs("root", $"backup {Folder}");

        await _target.Says($"restore {Folder}", "1 restored");

        Assert.False(_target.Node.Ring.Accounts.Default.IsEnabled);
        Assert.True(_target.Node.Ring.Accounts.IsSameAs(_source.Node.Ring.Accounts));
    }

    [Fact]
    public async Task A_repeated_restore_changes_no_account()
    {
        await _source.Kv($"backup {Folder}");
        await _target.Kv($"restore {Folder} --dry-run");
        Assert.Null(_target.Node.Ring.Accounts.Find("root"));
        await _target.Kv($"restore {Folder}");
        await _target.Kv("account drop root");

        await _target.Says($"restore {Folder}", "already");

        Assert.Null(_target.Node.Ring.Accounts.Find("root"));
    }

    [Fact]
    public async Task A_repeated_restore_is_incomplete_while_the_cluster_has_none_of_the_accounts()
    {
        await _source.Kv($"backup {Folder}");
        await _target.Kv($"restore {Folder} --without-accounts");

        Assert.Contains("--accounts", await _target.IsIncomplete($"restore {Folder}"), StringComparison.Ordinal);

        Assert.Null(_target.Node.Ring.Accounts.Find("root"));
        await _target.Kv($"restore {Folder} --without-accounts");
        await _target.Kv($"restore {Folder} --accounts --yes");
        await _target.Kv($"restore {Folder}");
    }
}
