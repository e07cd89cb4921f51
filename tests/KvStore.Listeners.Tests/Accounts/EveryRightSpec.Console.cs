using System.Net;
using KvStore.Http.Palettes;
using Petabridge.Cmd.Host;
using Petabridge.Cmd.Protocol;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>The commands of the console.</summary>
public sealed partial class EveryRightSpec
{
    private static readonly string[] ConsoleReads =
    [
        "kv status", "kv ring", "kv transfers", "kv hints", "kv anti-entropy", "kv links", "kv buckets", "cluster show",
        "cluster status", "cluster leader", "cluster-sharding list-regions", "cluster-sharding region-stats -r none",
        "actor system", "uptime show", "journal list", "kv sites",
    ];

    private static readonly string[] ConsoleInspections =
        ["kv explain -k own", "kv plan", "remote show", "remote tail", "actor hierarchy -d 1", "log peek", "log tail"];

    /// <summary>Those of the palette <c>cluster</c> name no member, because they would stop the node.</summary>
    private static readonly string[] ConsoleChanges =
    [
        "kv repair", "kv leave -n 6f1d", "kv remove -n 6f1d", "kv replace -n 6f1d -b 6f1d", "kv commit", "kv cancel", "kv clear",
        "kv set-sites -o a,b", "kv sites-off",
        "cluster join -a none", "cluster leave -a none", "cluster down -a none", "cluster down-unreachable", "log append -m x",
    ];

    private static readonly string[] ConsoleOnKeys = ["kv locate", "kv get", "kv put -v new", "kv delete"];

    [Fact]
    public void Every_console_command_has_a_rule_and_an_expectation()
    {
        var commands = PetabridgeCmd.Get(Fixture.Node.Disk.ActorSystem).Palettes
            .SelectMany(one => one.Palette.Commands.Select(command => $"{one.Palette.ModuleName} {command.Name}")).ToList();
        Assert.All(commands, command => Assert.NotNull(ConsoleRule.Of(command)));
        string[] lines =
        [
            .. ConsoleReads, .. ConsoleInspections, .. ConsoleChanges, .. ConsoleOnKeys,
            .. JournalLists.Append("tail").Select(list => $"journal {list}"),
        ];
        Assert.Equal(
            lines.Select(line => string.Join(' ', line.Split(' ')[..2])).Order(StringComparer.Ordinal),
            commands.Order(StringComparer.Ordinal));
    }

    [Theory]
    [MemberData(nameof(AccountNames))]
    public async Task Administrative_console_commands_need_an_admin_and_changes_are_audited(string account)
    {
        using var console = await ConsoleOf(account);
        using var admin = new HttpCaller(Fixture, "admin");
        var before = await admin.Send("GET /v1/ring");
        foreach (var line in ConsoleReads.Concat(ConsoleInspections).Concat(ConsoleChanges))
        {
            var entries = (await admin.Audit($"account={account}&limit=10000")).Length;
            var isDenied = account != "admin" && !ConsoleReads.Contains(line);
            Assert.Equal((line, isDenied), (line, await IsDeniedAtConsole(console, line, account)));
            var added = (await admin.Audit($"account={account}&limit=10000")).Length - entries;
            Assert.Equal((line, isDenied || ConsoleChanges.Contains(line) ? 1 : 0), (line, added));
        }
        Assert.Equal(before, await admin.Send("GET /v1/ring"));
    }

    [Theory]
    [MemberData(nameof(AccountNames))]
    public async Task Console_commands_on_keys_follow_the_role_and_the_patterns(string account)
    {
        using var console = await ConsoleOf(account);
        using var admin = new HttpCaller(Fixture, "admin");
        foreach (var (bucket, prefix) in ((string, string)[])[("own", "own"), ("own", "other"), ("other", "own")])
        {
            var path = $"/v1/buckets/{bucket}/keys/{prefix}-console";
            var (mayRead, mayWrite) = MayUseKey(account, bucket, prefix);
            await admin.Json($"PUT {path}", "old");
            foreach (var (place, command) in ConsoleOnKeys.Index())
            {
                var line = $"{command} -b {bucket} -k {prefix}-console";
                Assert.Equal((line, !(place < 2 ? mayRead : mayWrite)), (line, await IsDeniedAtConsole(console, line, account)));
            }
            var (status, value) = await admin.Send($"GET {path}");
            Assert.Equal(mayWrite ? null : "old", status == 404 ? null : value);
            await admin.Json($"DELETE {path}");
        }
        Assert.Equal(
            account != "bucket-writer", (await console.Run("kv buckets")).Lines.Contains("  other ", StringComparison.Ordinal));
    }

    private static async Task<bool> IsDeniedAtConsole(ConsoleClient console, string line, string account)
    {
        await console.Say(new ConsoleMessage.Run(line));
        if (line.EndsWith(" tail", StringComparison.Ordinal)) await console.Say(new ConsoleMessage.Cancel());
        var (lines, hasFailed) = await console.Answer();
        return hasFailed && lines.StartsWith($"Account '{account}' ", StringComparison.Ordinal);
    }

    private Task<ConsoleClient> ConsoleOf(string account) => ConsoleClient.Welcomed(
        new IPEndPoint(IPAddress.Loopback, Fixture.ConsolePort), AccountsFixture.PasswordOf(account), account);
}
