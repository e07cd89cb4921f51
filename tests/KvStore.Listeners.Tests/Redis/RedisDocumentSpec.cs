using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using KvStore.Core.Accounts;
using KvStore.Node.Settings;
using KvStore.Ports;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Server;
using KvStore.Redis.Server.Accounts;

namespace KvStore.Listeners.Tests.Redis;

/// <summary>Checks that docs/reference/redis-commands.md matches the command table. KV_REWRITE=1 regenerates it.</summary>
public sealed class RedisDocumentSpec
{
    private const string Header = "|---|---|---|---|---|---|";

    [Fact]
    public void The_manual_lists_every_command_as_the_command_table_describes_it()
    {
        var lines = File.ReadAllLines(Document()).ToList();
        var first = lines.IndexOf(Header) + 1;
        var last = lines.FindIndex(first, line => !line.StartsWith('|'));
        var rows = Table().All.Select(Row).ToList();
        if (Environment.GetEnvironmentVariable("KV_REWRITE") == "1")
            File.WriteAllLines(Document(), [.. lines[..first], .. rows, .. lines[last..]]);
        Assert.Equal(rows, lines[first..last]);
    }

    [Fact]
    public void Every_write_either_is_available_or_needs_the_majority()
    {
        CommandMetadata[] commands = [.. Table().All, .. CommandTable.All];
        Assert.All(commands.Where(command => command.IsWrite), command =>
            Assert.NotEqual(command.Has(CommandFlags.Available), command.Has(CommandFlags.NeedsMajority)));
        Assert.All(CommandTable.All, command =>
            Assert.True(command.Has(CommandFlags.Reads | CommandFlags.Available | CommandFlags.NeedsMajority)));
        Assert.All(commands.Where(command => command.MajorityOptions is not null), command =>
            Assert.True(command.Has(CommandFlags.Available)));
    }

    [Fact]
    public void A_refused_command_says_why()
    {
        foreach (var command in Table().All.Where(command => command.InEventual == RedisCompatibility.Refused))
            Assert.StartsWith("Not offered: ", command.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_command_on_keys_is_offered_as_its_definition_describes_it()
    {
        var table = Table();
        Assert.All(CommandTable.All.Where(definition => !definition.Has(CommandFlags.Internal)), definition =>
        {
            var offered = table.Find(definition.Name)!;
            Assert.Equal(
                (definition.Arity, definition.Keys, definition.Flags, definition.Summary),
                (offered.Arity, offered.Keys, offered.Flags, offered.Summary));
            // MOVE always leaves its database, so no transaction can contain it.
            Assert.Equal(definition.Name == "MOVE", offered.Resolve is null);
        });
        Assert.All(["KV.AS", "KV.EXEC", "KV.MEMBERS", "KV.WRITEIF"], name => Assert.Null(table.Find(name)));
    }

    private static string Row(RespCommandInfo command) =>
        $"| `{command.Name}` | {command.InEventual.ToString().ToLowerInvariant()} | {ClassOf(command)} | "
        + $"{command.InStrong.ToString().ToLowerInvariant()} | {Roles(command.Rule!)} | "
        + $"{command.Summary.Replace("|", "\\|", StringComparison.Ordinal)} |";

    private static string ClassOf(RespCommandInfo command) => command switch
    {
        { MajorityOptions: { } options } => $"with {options.Text}",
        { Name: "EXEC" } => "after WATCH, or if a command does",
        _ when command.Has(CommandFlags.NeedsMajority) => "yes",
        _ when command.Has(CommandFlags.Available | CommandFlags.Reads) => "no",
        _ => "",
    };

    private static string Roles(CommandRule rule) => string.Join(
        ", ",
        (rule.Subcommands?.Values ?? [rule]).Select(one => one.Role).Distinct().Order()
            .Select(role => role == default ? "none" : role.Name()));

    private static RespCommandTable Table()
    {
        var config = ConfigurationFactory.ParseString("""
            kv-store.node.id = "6f1d3c5a8e7b4290a1c3e5f708192a3b"
            kv-store.cluster.members = ["6f1d3c5a8e7b4290a1c3e5f708192a3b@127.0.0.1:4053"]
            """);
        var settings = NodeSettings.Read(config.WithFallback(ConfigurationFiles.Reference));
        using var metrics = new ListenerMetrics();
        var spaces = new KeySpaces(
            new KeyValueGateway(ActorRefs.Nobody, settings), new BucketChanges(ActorRefs.Nobody),
            () => throw new InvalidOperationException(), metrics);
        return new RespListener(spaces, new RespConnections(max: 1), TestAccounts.Open(), () => []).Commands;
    }

    private static string Document([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "docs", "reference", "redis-commands.md");
}
