using System.Text;
using System.Text.Json;
using KvStore.Cli.Output;
using KvStore.Core.Accounts;
using KvStore.Http.Contracts.Accounts;

namespace KvStore.Cli.Accounts;

/// <summary>Runs kv account, kv cert revoke, kv audit and kv restore --accounts against a node in this process.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class AccountCommandsSpec(AccountCommandsSpec.OpenNode node) : IClassFixture<AccountCommandsSpec.OpenNode>
{
    private AccountCatalogue Catalogue => node.Node.Ring.Accounts;

    [Fact]
    public async Task An_account_is_created_altered_and_dropped_and_each_step_is_audited()
    {
        Assert.StartsWith(
            "created: account shop (role write; buckets carts o*; keys *; channels none)\n",
            await Done("account create shop --role write --bucket carts --bucket o* --no-channels --certificate app"),
            StringComparison.Ordinal);
        await Done("account alter shop --role read --key cart:*");
        await Done("account certificate add shop app2");
        await Done("account certificate remove shop app");
        await Done("account disable shop");
        var shop = Catalogue.Find("shop")!;
        Assert.Equal(new Rights(Role.Read, new(["carts", "o*"]), new(["cart:*"]), PatternSet.None), shop.Rights);
        Assert.Equal((false, "app2", 0), (shop.IsEnabled, shop.CertificateNames.Single(), shop.Passwords.Length));
        Assert.Equal("read", (await JsonOf("account show shop")).GetProperty("account").Text("role"));
        Assert.Contains((await JsonOf("account list")).Items("accounts"), account => account.Text("name") == "shop");
        Assert.Equal("default", (await JsonOf("account whoami")).Text("name"));
        await Done("account enable shop");
        await Done("account drop shop");
        Assert.Null(Catalogue.Find("shop"));

        var entries = (await JsonOf("audit --limit 7 --since 1h --action account --outcome done")).Items("entries").ToList();
        Assert.Equal(
            ["create", "alter", "certificate add", "certificate remove", "alter", "alter", "drop"],
            entries.Select(entry => entry.Text("action")["account ".Length..]));
        Assert.Equal("account=shop role=read keys=[cart:*]", entries[1].Text("detail"));
        Assert.All(entries, entry => Assert.StartsWith("127.0.0.1:", entry.Text("address"), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Rules_follow_the_role_and_stay_until_a_role_replaces_them()
    {
        await Done("account create ruled --role write --manage-tables --commands -@dangerous --no-password");
        Assert.Contains(
            "rules -@all +@role-write +kv.table|create +kv.table|alter +kv.table|delete -@dangerous)",
            await Done("account alter ruled --key shop-*"), StringComparison.Ordinal);
        var rights = Catalogue.Find("ruled")!.Rights;
        Assert.True(rights.Allows(Access.ToTable(Role.Admin, "shop-a", NamedCommand.CreateTable)));
        Assert.False(rights.Allows(Access.ToTable(Role.Admin, "shop-a", NamedCommand.DeleteTable)));
        await Done("account alter ruled --role read");
        Assert.Equal(Rights.Of(Role.Read) with { Keys = rights.Keys }, Catalogue.Find("ruled")!.Rights);
    }

    [Fact]
    public async Task Passwords_come_from_standard_input_or_are_generated_and_two_overlap()
    {
        await node.Create("rotating", Rights.Of(Role.Read));
        var input = Console.In;
        using var typed = new StringReader("\uFEFFfrom the input \n");
        Console.SetIn(typed);
        try
        {
            Assert.DoesNotContain(
                "input", await Done("account password add rotating --password-stdin"), StringComparison.Ordinal);
        }
        finally
        {
            Console.SetIn(input);
        }
        Assert.Equal(2, Catalogue.Find("rotating")!.Passwords.Length);
        await Done("account password remove rotating");
        Assert.True(Catalogue.Find("rotating")!.Passwords.Single().Matches("from the input "u8));
        Assert.Equal(ExitCode.Failed, (await Kv(node, "account password remove rotating")).Code);

        var generated = (await Done("account password add rotating --generate-password --replace")).TrimEnd().Split(' ')[^1];
        Assert.True(Catalogue.Find("rotating")!.Passwords.Single().Matches(Encoding.UTF8.GetBytes(generated)));
    }

    [Theory]
    [InlineData(ExitCode.Usage, "account create new")]
    [InlineData(ExitCode.Usage, "account create new --role root --no-password")]
    [InlineData(ExitCode.Usage, "account create a/b --role read --no-password")]
    [InlineData(ExitCode.Usage, "account create new --role read --no-password --generate-password")]
    [InlineData(ExitCode.Usage, "account alter reader")]
    [InlineData(ExitCode.Usage, "account password remove reader top-secret")]
    [InlineData(ExitCode.Usage, "cert revoke --serial 1")]
    [InlineData(ExitCode.Usage, "audit --since yesterday")]
    [InlineData(ExitCode.Usage, "restore folder --accounts --bucket own")]
    [InlineData(ExitCode.Usage, "restore folder --accounts --without-accounts")]
    [InlineData(ExitCode.Failed, "account create reader --role read --no-password")]
    [InlineData(ExitCode.Failed, "account alter reader --commands +none")]
    [InlineData(ExitCode.Failed, "account alter default --manage-tables")]
    [InlineData(ExitCode.Failed, "account show nobody")]
    [InlineData(ExitCode.Failed, "account drop default")]
    public async Task A_refused_command_has_its_exit_code_and_changes_nothing(int exitCode, string line)
    {
        var epoch = node.Node.Ring.Epoch;
        var (code, output, errors) = await Kv(node, $"{line} --json");
        Assert.Equal((exitCode, epoch), (code, node.Node.Ring.Epoch));
        Assert.Equal("refused", JsonSerializer.Deserialize<JsonElement>(output).Text("outcome"));
        Assert.DoesNotContain("secret", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_is_revoked_listed_and_accepted_again_but_an_authority_is_not_revoked()
    {
        node.Authority.Issue(node.Folder, "app", isClient: true);
        await Done($"cert revoke {node.Folder}/app.pem");
        var listed = Assert.Single((await JsonOf("cert revoked")).Items("certificates"));
        Assert.Equal("CN=app", listed.Text("subject"));
        await Done($"cert unrevoke --issuer CN=cluster --serial {listed.Text("serial")}");
        Assert.Equal(ExitCode.Failed, (await Kv(node, $"cert revoke {node.Folder}/app.ca.pem")).Code);
        Assert.Empty(Catalogue.Revoked);
    }

    [Fact]
    public async Task A_file_to_revoke_may_have_issuers_but_no_second_certificate()
    {
        var first = $"{node.Folder}/first.pem";
        var second = $"{node.Folder}/second.pem";
        var both = $"{node.Folder}/both.pem";
        node.Authority.IssueBy(node.Folder, "first", issuer: "applications", TestAuthority.ClientUse);
        node.Authority.Issue(node.Folder, "second", isClient: true);
        await File.WriteAllLinesAsync(both, [await File.ReadAllTextAsync(first), await File.ReadAllTextAsync(second)]);

        var (code, _, errors) = await Kv(node, $"cert revoke {both}");

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("CN=second", errors, StringComparison.Ordinal);
        Assert.Empty(Catalogue.Revoked);
        Assert.Contains("(CN=first)", await Done($"cert revoke {first}"), StringComparison.Ordinal);
        await Done($"cert unrevoke {first}");
    }

    [Fact]
    public async Task A_backup_holds_the_accounts_and_they_can_be_restored_apart_from_the_keys()
    {
        var folder = Path.Combine(node.Folder, "backups");
        await node.Create("saved", Rights.Of(Role.Write) with { Keys = new(["a*"]) });
        await Done("account alter saved --commands -del");
        await node.Change(new AccountChange.Alter(
            "saved", account => account with { Passwords = [account.Passwords[0] with { IsOfDigest = true }] }));
        var key = (await JsonOf("account access-key add saved")).Text("access_key_id");
        await Done("cert revoke --issuer CN=old --serial 0a");
        await Done("account alter default --anonymous true");
        await Done("account certificate remove saved saved");
        await Done($"backup {folder}");
        var saved = Catalogue;
        Assert.Equal("saved", Assert.Single(saved.Limits.CertificateNames));
        await Done("cert unrevoke --issuer CN=old --serial 0a");
        foreach (var file in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
            Assert.True(
                OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        await Done($"account access-key remove saved {key}");
        Assert.Empty((await JsonOf($"restore {folder} --accounts --dry-run")).Items("warnings"));

        var target = new OpenNode("kv-store.cluster.secret=the secret of another cluster");
        await target.InitializeAsync();
        try
        {
            var keysOnly = await Kv(target, $"restore {folder} --without-accounts");
            Assert.Contains("--accounts restores them", keysOnly.Output, StringComparison.Ordinal);
            Assert.Null(target.Node.Ring.Accounts.Find("saved"));
            var batches = await target.Node.Accounts.Audit.Read(100, entry => entry.Action == "restore keys");
            Assert.Equal("bucket=kv.restore", Assert.Single(batches).Detail);
            var (code, _, errors) = await Kv(target, $"restore {folder} --accounts --yes");
            Assert.Equal(ExitCode.Done, code);
            Assert.True(target.Node.Ring.Accounts.IsSameAs(saved));
            var warning = $"the access key {key} of account saved does not work";
            Assert.Contains(warning, errors, StringComparison.Ordinal);
            Assert.Contains(warning, (await Kv(target, "account list")).Errors, StringComparison.Ordinal);
        }
        finally
        {
            await target.DisposeAsync();
        }
    }

    [Fact]
    public void The_entries_of_several_nodes_are_merged_by_time_and_the_newest_are_kept()
    {
        var merged = AuditCommand.Merge([("a", Log(5, 3, 1)), ("b", Log(4, 2))], limit: 4);
        Assert.Equal(["b2", "a3", "b4", "a5"], merged.Select(line => line.Node + line.Entry.Time));

        static AuditResponse Log(params int[] times) =>
            PartialResponse.Of<AuditResponse>(new { entries = times.Select(time => new { time = $"{time}" }) });
    }

    private static Task<(int Code, string Output, string Errors)> Kv(AccountsFixture target, string line) =>
        JsonOutputSpec.Kv([.. line.Split(' '), "--node", $"127.0.0.1:{target.HttpPort}"]);

    private async Task<string> Done(string line)
    {
        var (code, output, errors) = await Kv(node, line);
        Assert.True(code == ExitCode.Done, $"kv {line}: {errors}");
        return output;
    }

    private async Task<JsonElement> JsonOf(string line) => JsonSerializer.Deserialize<JsonElement>(await Done($"{line} --json"));

    /// <summary>A node whose HTTP port admits kv as <c>default</c>.</summary>
    public sealed class OpenNode : AccountsFixture
    {
        public OpenNode()
            : this("kv-store.accounts.default=auto")
        {
        }

        internal OpenNode(string setting) =>
            Settings = ["kv-store.listeners.http.password=\"\"", "kv-store.listeners.resp.password=\"\"", setting];
    }
}
