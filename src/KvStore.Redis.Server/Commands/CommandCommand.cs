using System.Text;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using static KvStore.Redis.Commands.CommandTips;

namespace KvStore.Redis.Server.Commands;

/// <summary>COMMAND and its subcommands, which describe the commands to clients and redis-cli.</summary>
internal static class CommandCommand
{
    /// <summary>Bounds the reply, because a command's description is far longer than its name.</summary>
    private const int MaxNames = 2048;

    private static readonly RespReply.Error TooMany = new(
        "ERR", $"COMMAND takes at most {MaxNames} arguments; nothing was done, ask for fewer at a time");

    public static RespCommandInfo Define(RespListener listener) => RespCommandGroup.Server.Sync(
        "COMMAND", -1, CommandFlags.None, "Describes the commands: COUNT, LIST, INFO, DOCS, GETKEYS.",
        request => Execute(listener, request)) with
    {
        Tips = OrderVaries,
        Subcommands =
        [
            new("COUNT", 2), new("DOCS", -2, OrderVaries), new("GETKEYS", -3), new("HELP", 2), new("INFO", -2, OrderVaries),
            new("LIST", -2, OrderVaries),
        ],
    };

    private static RespReply Execute(RespListener listener, RespRequest request)
    {
        var table = listener.Commands;
        var arguments = request.Arguments;
        if (arguments.Count == 0) return new RespReply.Array([.. table.All.Select(CommandDescription.Info)]);
        if (arguments.Count > MaxNames) return TooMany;
        switch (RespArguments.Keyword(arguments[0]))
        {
            case "HELP":
                return Help(listener, request.Name);
            case "COUNT":
                return RespArguments.Integer(table.All.Count());
            case "LIST":
                return List(table, arguments);
            case "INFO":
                return new RespReply.Array([.. Named(table, arguments, orNull: true)
                    .Select(c => c is null ? RespReply.Null : CommandDescription.Info(c))]);
            case "DOCS":
                return new RespReply.Map([.. Named(table, arguments, orNull: false)
                    .Select(c => KeyValuePair.Create(
                    RespReply.OfText(CommandDescription.Name(c!)), CommandDescription.Docs(c!)))]);
            case "GETKEYS":
                return GetKeys(table, [.. arguments.Skip(1)]);
            default:
                return new RespReply.Error("ERR", $"unknown subcommand '{RespArguments.Text(arguments[0])}'. Try COMMAND HELP.");
        }
    }

    /// <summary>Returns the reply to HELP: the command's summary, which lists its subcommands.</summary>
    public static RespReply Help(RespListener listener, string name) =>
        new RespReply.Array([new RespReply.Simple($"{name}: {listener.Commands.Find(name)!.Summary}")]);

    /// <summary>Returns the reply to HELP, or Redis's error for a subcommand that matches none of a command's forms.</summary>
    public static RespReply OtherSubcommand(RespListener listener, RespRequest request)
    {
        var name = RespArguments.Keyword(request.Arguments[0]);
        var sent = RespArguments.Text(request.Arguments[0]);
        var known = Find(listener.Commands, $"{request.Name}|{name}");
        return known is null ? new RespReply.Error("ERR", $"unknown subcommand '{sent}'. Try {request.Name} HELP.")
            : !known.Takes(request.Arguments.Count + 1) ? RespArguments.WrongNumber(known.Name)
            : name == "HELP" ? Help(listener, request.Name)
            : new RespReply.Error(
                "ERR", $"unknown subcommand or wrong number of arguments for '{sent}'. Try {request.Name} HELP.");
    }

    private static IEnumerable<CommandMetadata?> Named(
        RespCommandTable table, IReadOnlyList<ReadOnlyMemory<byte>> arguments, bool orNull) =>
        arguments.Count == 1 ? table.All
            : arguments.Skip(1).Select(name => Find(table, RespArguments.Keyword(name)))
                .Where(found => orNull || found is not null);

    private static CommandMetadata? Find(RespCommandTable table, string name) =>
        table.Find(name.Split('|', 2)[0]) is { } command
            ? CommandDescription.Subcommands(command).Prepend(command).FirstOrDefault(found => found.Name == name)
            : null;

    private static RespReply List(RespCommandTable table, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        if (arguments.Count == 1) return Names(_ => true);
        if (arguments.Count != 4 || RespArguments.Keyword(arguments[1]) != "FILTERBY") return RespArguments.Syntax;
        var value = RespArguments.Keyword(arguments[3]).ToLowerInvariant();
        var pattern = Encoding.Latin1.GetBytes(value);
        return RespArguments.Keyword(arguments[2]) switch
        {
            "MODULE" => RespReply.Empty,
            "ACLCAT" => Names(command => CommandDescription.Categories(command).Contains(value)),
            "PATTERN" when pattern.Length > GlobPattern.MaxBytes => RespArguments.PatternTooLong,
            "PATTERN" => Names(
                command => GlobPattern.Matches(pattern, Encoding.ASCII.GetBytes(CommandDescription.Name(command)))),
            _ => RespArguments.Syntax,
        };

        RespReply Names(Func<CommandMetadata, bool> matches) =>
            new RespReply.Array([.. table.All.Where(matches)
                .Select(command => RespReply.OfText(CommandDescription.Name(command)))]);
    }

    private static RespReply GetKeys(RespCommandTable table, List<ReadOnlyMemory<byte>> command)
    {
        if (command.Count == 0 || table.Find(RespArguments.Keyword(command[0])) is not { } info)
            return new RespReply.Error("ERR", "Invalid command specified");
        if (!info.Takes(command.Count)) return new RespReply.Error("ERR", "Invalid number of arguments specified for command");
        if (info.Keys.First == 0 && !info.HasMovableKeys) return new RespReply.Error("ERR", "The command has no key arguments");
        if (info.MovableKeys?.Invoke(command[1..]) is [])
            return new RespReply.Error("ERR", "Invalid arguments specified for command");
        return new RespReply.Array([.. info.KeysAmong(command[1..]).Select(key => new RespReply.Bulk(key))]);
    }
}
