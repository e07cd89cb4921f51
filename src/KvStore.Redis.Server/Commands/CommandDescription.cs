using KvStore.Core.Accounts;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Commands;

/// <summary>One command's entry in the replies to COMMAND INFO and COMMAND DOCS, in the format of Redis 7.</summary>
internal static class CommandDescription
{
    public static string Name(CommandMetadata command) => command.Name.ToLowerInvariant();

    public static RespReply Info(CommandMetadata command) => new RespReply.Array(
    [
        RespReply.OfText(Name(command)),
        new RespReply.Integer(command.Arity),
        Statuses(Flags(command)),
        new RespReply.Integer(Routed(command).First),
        new RespReply.Integer(Routed(command).Last),
        new RespReply.Integer(Routed(command).Step),
        Statuses(Categories(command).Select(category => $"@{category}")),
        Set(command.Tips.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(RespReply.OfText)),
        Set(KeySpecifications(command)),
        Set(Subcommands(command).Select(Info)),
    ]);

    public static RespReply Docs(CommandMetadata command) => Map(
        ("summary", RespReply.OfText(command.Summary)),
        ("group", RespReply.OfText(command.Group)),
        ("fidelity", RespReply.OfText($"{command.InEventual} ({command.InStrong} in strong buckets)")));

    public static IEnumerable<string> Categories(CommandMetadata command) =>
        NamedCommand.NamesOf(NamedCommand.Find(command.Name)?.Categories ?? CommandCategories.None);

    /// <summary>Describes each subcommand as a command, under a name such as "CLIENT|LIST".</summary>
    public static IEnumerable<CommandMetadata> Subcommands(CommandMetadata command) =>
        command.Subcommands.Select(subcommand => command with
        {
            Name = $"{command.Name}|{subcommand.Name}",
            Arity = subcommand.Arity,
            Keys = subcommand.Arity == 2 ? KeyPositions.None : command.Keys,
            Tips = subcommand.Tips,
            Subcommands = [],
        });

    /// <summary>The arguments by which a cluster client chooses a node.</summary>
    private static KeyPositions Routed(CommandMetadata command) =>
        command is RespCommandInfo { ShardChannels: { First: > 0 } channels } ? channels : command.Keys;

    private static IEnumerable<string> Flags(CommandMetadata command)
    {
        if (command.Group == "pubsub") yield return "pubsub";
        if (command.Has(CommandFlags.Reads)) yield return "readonly";
        if (command.IsWrite) yield return "write";
        if (IsDeniedWhenFull(command)) yield return "denyoom";
        if (command.Has(CommandFlags.Fast)) yield return "fast";
        if (command.Has(CommandFlags.BeforeAuthentication)) yield return "no_auth";
        if (command.HasMovableKeys) yield return "movablekeys";
    }

    /// <summary>For a script or a command with subcommands, it depends on the call.</summary>
    private static bool IsDeniedWhenFull(CommandMetadata command) =>
        command.Group != "scripting" && command.Subcommands.IsEmpty && FullBucketRule.NeedsRoom(command);

    private static IEnumerable<RespReply> KeySpecifications(CommandMetadata command)
    {
        var flags = Statuses(
            Routed(command) != command.Keys ? ["not_key"] : command.IsWrite ? ["RW", "access", "update"] : ["RO", "access"]);
        var (first, last, step) = Routed(command);
        if (first > 0)
        {
            yield return Keys(
                Rule("index", ("index", first)),
                Rule("range", ("lastkey", last < 0 ? last : last - first), ("keystep", step), ("limit", 0)));
        }
        if (command.Has(CommandFlags.CountsKeys))
            yield return Keys(Rule("index", ("index", 2)), Rule("keynum", ("keynumidx", 0), ("firstkey", 1), ("keystep", 1)));
        // "unknown" directs a client to COMMAND GETKEYS.
        else if (command.MovableKeys is not null) yield return Keys(Rule("unknown"), Rule("unknown"));

        RespReply Keys(RespReply begin, RespReply find) => Map(("flags", flags), ("begin_search", begin), ("find_keys", find));
    }

    private static RespReply.Map Rule(string type, params (string Name, int Value)[] fields) => Map(
        ("type", RespReply.OfText(type)),
        ("spec", Map([.. fields.Select(field => (field.Name, RespArguments.Integer(field.Value)))])));

    private static RespReply.Marked Statuses(IEnumerable<string> names) => Set(names.Select(name => new RespReply.Simple(name)));

    private static RespReply.Marked Set(IEnumerable<RespReply> items) => new(ReplyMark.Members, new RespReply.Array([.. items]));

    private static RespReply.Map Map(params (string Name, RespReply Value)[] entries) =>
        new([.. entries.Select(entry => KeyValuePair.Create(RespReply.OfText(entry.Name), entry.Value))]);
}
