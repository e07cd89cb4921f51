using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Xunit.Abstractions;

namespace KvStore.EndToEnd;

/// <summary>Follows the manual's procedures for passwords, certificates and authorities, on a running cluster with TLS.</summary>
[Trait("Part", "operations")]
public sealed class RotationSpec(ITestOutputHelper output) : IAsyncLifetime
{
    private const string First = "the first password", Second = "the second password";
    private const string Reloaded = "reloaded (its|their) certificates";

    private static readonly int[] Nodes = [1, 2, 3];

    private RealCluster _cluster = null!;

    private string PasswordFile => Path.Combine(_cluster.Folder, "password");

    private string AuthorityFile => _cluster.Certificate("ca.pem");

    public async Task InitializeAsync()
    {
        _cluster = await RealCluster.Up(nodes: 3, TestPorts.OffsetOf(nameof(RotationSpec)), "--tls");
        await DoneEverywhere(
            _cluster.KvTyped(First, "account", "create", "shop", "--role", "write", "--key", "shop:*", "--password-stdin"));
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_password_a_node_certificate_and_the_authority_are_replaced_under_load_without_a_refused_login()
    {
        await DoneEverywhere(_cluster.Kv("bucket", "create", AccountLoad.StrongBucket, "--policy", "strong"));
        await Replace(PasswordFile, First);
        int[] processes = [.. Nodes.Select(_cluster.Pid)];
        await using var load = new AccountLoad(_cluster, "shop", PasswordFile, AuthorityFile);
        await load.NextRound();
        foreach (var (name, step) in ((string, Func<AccountLoad, Task>)[])
            [("password", ReplacePassword), ("node certificate", ReplaceNodeCertificate), ("authority", ReplaceAuthority)])
        {
            await step(load);
            await load.NextRound();
            output.WriteLine($"{name} replaced: {load.Requests} requests so far, {load.Failures} failed");
        }
        Assert.Equal(0, Nodes.Sum(node => Count(node, "Closing the connections of")));
        Assert.Equal(processes, Nodes.Select(_cluster.Pid));
        foreach (var password in (string[])[First, Second])
            Assert.DoesNotContain(password, string.Concat(Nodes.Select(_cluster.Log)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_certificate_of_a_node_is_not_revoked_while_the_majority_needs_it()
    {
        await _cluster.Kill(3);

        var refused = await _cluster.Kv("cert", "revoke", _cluster.Certificate("node2.pem"));

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("would have no majority", refused.Errors, StringComparison.Ordinal);
        using var connection = await Connect(2);
        Assert.Equal("OK", (await connection.Ask("AUTH", "shop", First)).Text);
        Assert.Equal("OK", (await connection.Ask("SET", "shop:key", "value")).Text);
    }

    [Fact]
    public async Task A_dropped_account_is_out_at_every_node_also_at_one_that_was_down()
    {
        using var open = await Connect(2);
        Assert.Equal("OK", (await open.Ask("AUTH", "shop", First)).Text);
        var blocked = open.Ask("BLPOP", "shop:queue", "0");
        await _cluster.Kill(3);
        var dropped = await _cluster.Kv("account", "drop", "shop");
        Assert.Equal(4, dropped.ExitCode);
        Assert.Contains("not applied yet at node 3", dropped.Errors, StringComparison.Ordinal);
        await Assert.ThrowsAnyAsync<IOException>(() => blocked.WaitAsync(TimeSpan.FromMinutes(1)));

        await _cluster.Up();
        foreach (var node in Nodes.Reverse()) Assert.Equal("WRONGPASS", await ErrorOfLogin(node, First));
        var audit = await Done(_cluster.Kv("audit"));
        Assert.Contains("account drop", audit, StringComparison.Ordinal);
        Assert.Equal(3, Regex.Count(audit, "no such account"));
    }

    private static async Task<string> Done(Task<Ended> command)
    {
        var ended = await command;
        Assert.True(ended.ExitCode == 0, ended.Errors);
        return ended.Output;
    }

    /// <summary>Replaces a file atomically, because the clients read theirs at any time.</summary>
    private static async Task Replace(string file, string text)
    {
        await File.WriteAllTextAsync($"{file}.new", text);
        File.Move($"{file}.new", file, overwrite: true);
    }

    /// <summary>A change waits only three seconds for a slow node, and then names it. This waits for such a node.</summary>
    private async Task DoneEverywhere(Task<Ended> change)
    {
        var ended = await change;
        if (ended.ExitCode == 0) return;
        Assert.Equal(4, ended.ExitCode);
        Assert.Matches("not applied yet|not confirmed it yet", ended.Errors);
        await Waiting.Until(
            async () => await _cluster.Kv("status") is { ExitCode: 0 } status
                && status.Output.Split('\n').Skip(1).DistinctBy(line => line.Split('\t')[4]).Count() == 1,
            "all nodes have the same ring epoch");
    }

    private async Task ReplacePassword(AccountLoad load)
    {
        await DoneEverywhere(_cluster.KvTyped(Second, "account", "password", "add", "shop", "--password-stdin"));
        await Replace(PasswordFile, Second);
        await load.NextRound();
        await DoneEverywhere(_cluster.Kv("account", "password", "remove", "shop"));
        Assert.Equal("WRONGPASS", await ErrorOfLogin(1, First));
    }

    private async Task ReplaceNodeCertificate(AccountLoad load)
    {
        var old = Path.Combine(_cluster.Folder, "old.pem");
        File.Copy(_cluster.Certificate("node1.pem"), old);
        await Install([1], Path.GetDirectoryName(AuthorityFile)!, "renewed");
        await load.NextRound();
        await DoneEverywhere(_cluster.Kv("cert", "revoke", old));
    }

    private async Task ReplaceAuthority(AccountLoad load)
    {
        var folder = Path.Combine(_cluster.Folder, "next");
        await Done(Programs.Kv("cert", "ca", "--out", folder));
        var old = await File.ReadAllTextAsync(AuthorityFile);
        var next = await File.ReadAllTextAsync($"{folder}/ca.pem");
        await UntilLogged(Nodes, Reloaded, 2, () => Replace(AuthorityFile, $"{old}\n{next}"));
        await load.NextRound();
        await Install(Nodes, folder, "next");
        await load.NextRound();
        await UntilLogged(Nodes, Reloaded, 2, () => Replace(AuthorityFile, next));
    }

    /// <summary>Issues node certificates, copies them over the old files, and waits until the nodes use them.</summary>
    private async Task Install(int[] nodes, string authority, string folder)
    {
        folder = Path.Combine(_cluster.Folder, folder);
        foreach (var node in nodes)
        {
            await Done(Programs.Kv(
                "cert", "node", "--name", $"node{node}", "--host", "127.0.0.1", "localhost", "--ca", authority, "--out", folder));
            await UntilLogged([node], $"{Reloaded}|No connection to a node uses", 3, () =>
            {
                foreach (var file in (string[])[$"node{node}.pem", $"node{node}.key"])
                    File.Copy(Path.Combine(folder, file), _cluster.Certificate(file), overwrite: true);
                return Task.CompletedTask;
            });
            using var issued = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(folder, $"node{node}.pem"));
            using var client = await Connect(node);
            Assert.Equal(issued.SerialNumber, client.Certificate!.GetSerialNumberString());
        }
    }

    private async Task UntilLogged(int[] nodes, string pattern, int times, Func<Task> action)
    {
        var before = nodes.ToDictionary(node => node, node => Count(node, pattern));
        await action();
        await Waiting.Until(
            () => Task.FromResult(nodes.All(node => Count(node, pattern) >= before[node] + times)), $"the nodes log '{pattern}'");
    }

    private int Count(int node, string pattern) => Regex.Count(_cluster.Log(node), pattern);

    private Task<RespClient> Connect(int node) => RespClient.Connect(_cluster.RespPort(node), AccountLoad.TrustIn(AuthorityFile));

    private async Task<string?> ErrorOfLogin(int node, string password)
    {
        using var client = await Connect(node);
        return (await client.Ask("AUTH", "shop", password)).Error;
    }
}
