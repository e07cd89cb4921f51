using KvStore.Core.Accounts;
using KvStore.Core.Placement;
using KvStore.Ports.Security;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Commands;

namespace KvStore.Redis.Server.Accounts;

/// <summary>ACL: the subcommands that map onto the cluster's accounts. Thread-safe.</summary>
internal sealed class AclCommand(RespListener listener)
{
    private const int MaxPasswordBits = 4096;

    private readonly AclChanges _changes = new(listener.Accounts);

    private AccountCatalogue Catalogue => listener.Accounts.Catalogue;

    public RespCommandInfo Define() => RespCommandGroup.Server.Async(
        "ACL", -2, CommandFlags.ChangesSession,
        "Manages the cluster's accounts: WHOAMI, USERS, LIST, GETUSER, SETUSER, DELUSER, LOG, GENPASS, CAT, DRYRUN.",
        Execute) with
    {
        // Without a request policy, a cluster client sends a change to one node, which is enough.
        Subcommands =
        [
            new("CAT", -2), new("DELUSER", -3), new("DRYRUN", -4), new("GENPASS", -2), new("GETUSER", 3), new("HELP", 2),
            new("LIST", 2), new("LOG", -2), new("SETUSER", -3), new("USERS", 2), new("WHOAMI", 2),
        ],
    };

    private static RespReply.Error Error(string text) => new("ERR", text);

    private static RespReply.Array Texts(IEnumerable<string> texts) => new([.. texts.Select(RespReply.OfText)]);

    private static RespReply GeneratePassword(ReadOnlyMemory<byte>? argument)
    {
        var bits = 256L;
        if (argument is { } given && !ArgumentParser.TryInteger(given, out bits)) return RespArguments.NotAnInteger;
        return bits is > 0 and <= MaxPasswordBits
            ? RespReply.OfText(NewCredentials.Token((int)(bits + 3) / 4))
            : Error("ACL GENPASS argument must be the number of bits for the output password, "
                + $"a positive number up to {MaxPasswordBits}");
    }

    private async ValueTask<RespResult> Execute(RespRequest request)
    {
        var session = request.Session;
        var arguments = request.Arguments;
        return (RespArguments.Keyword(arguments[0]), arguments.Count) switch
        {
            ("SETUSER", > 1) => await _changes.Set(session, RespArguments.Text(arguments[1]), [.. arguments.Skip(2)]),
            ("DELUSER", > 1) => await _changes.Delete(session, arguments.Skip(1).Select(RespArguments.Text)),
            (var name, _) => Inspect(request, name),
        };
    }

    private RespReply Inspect(RespRequest request, string name)
    {
        var arguments = request.Arguments;
        return (name, arguments.Count) switch
        {
            ("WHOAMI", 1) => RespReply.OfText(request.Session.Login.Account),
            ("USERS", 1) => Texts(Catalogue.All.Select(account => account.Name)),
            ("LIST", 1) => Texts(Catalogue.All.Select(account => AclRules.Describe(account, NeedsNoPassword(account)))),
            ("GETUSER", 2) =>
                Catalogue.Find(RespArguments.Text(arguments[1])) is { } account ? Describe(account) : RespReply.Null,
            ("LOG", 1) => listener.Accounts.Denials.Latest(10),
            ("LOG", 2) => Log(arguments[1]),
            ("GENPASS", 1) => GeneratePassword(argument: null),
            ("GENPASS", 2) => GeneratePassword(arguments[1]),
            ("CAT", 1) => Texts(NamedCommand.NamesOf(~CommandCategories.None)),
            ("CAT", 2) => CommandsOf(RespArguments.Text(arguments[1])),
            ("DRYRUN", > 2) => DryRun(request.Session, RespArguments.Text(arguments[1]), [.. arguments.Skip(2)]),
            ("SAVE" or "LOAD", _) =>
                Error($"ACL {name} is not offered: the cluster stores each change of an account. Nothing was done."),
            _ => CommandCommand.OtherSubcommand(listener, request),
        };
    }

    private bool NeedsNoPassword(Account account) =>
        account.IsDefault ? !listener.Accounts.DefaultNeedsLogin : account.AcceptsAnyPassword;

    /// <summary>Redis lists the passwords' hashes. These are their ids, as kv account shows them.</summary>
    private RespReply.Map Describe(Account account)
    {
        var state = account.IsEnabled ? "on" : "off";
        return MapOf(
        [
            ("flags", new RespReply.Marked(ReplyMark.Members, Texts(NeedsNoPassword(account) ? [state, "nopass"] : [state]))),
            ("passwords", Texts(account.Passwords.Select(password => password.Id))),
            .. FieldsOf(account.Rights),
            ("selectors", new RespReply.Array([.. account.Rights.Selectors.Select(selector => MapOf(FieldsOf(selector)))])),
            ("buckets", RespReply.OfText(AclRules.Buckets(account.Rights))),
        ]);
    }

    private static (string Name, RespReply Value)[] FieldsOf(Rights rights) =>
    [
        ("commands", RespReply.OfText(AclRules.Commands(rights))), ("keys", RespReply.OfText(AclRules.Keys(rights))),
        ("channels", RespReply.OfText(AclRules.Channels(rights))),
    ];

    private static RespReply.Map MapOf((string Name, RespReply Value)[] fields) =>
        new([.. fields.Select(field => KeyValuePair.Create(RespReply.OfText(field.Name), field.Value))]);

    private RespReply Log(ReadOnlyMemory<byte> argument)
    {
        var log = listener.Accounts.Denials;
        if (RespArguments.Keyword(argument) != "RESET")
            return ArgumentParser.TryInteger(argument, out var count)
                ? log.Latest((int)Math.Clamp(count, 0, AclLog.MaxEntries))
                : RespArguments.NotAnInteger;
        log.Clear();
        return RespReply.Ok;
    }

    /// <summary>Lists the commands and subcommands of a category, without those of commands that are not offered.</summary>
    private RespReply CommandsOf(string name) =>
        !NamedCommand.CategoriesByName.TryGetValue(name.ToLowerInvariant(), out var category)
        ? Error($"Unknown category '{name[..Math.Min(name.Length, 128)]}'")
        : Texts(NamedCommand.All
            .Where(one => one.Categories.HasFlag(category) && listener.Commands.Find(one.Parent ?? one.Name) is not null)
            .Select(one => one.Name.ToLowerInvariant()).Order(StringComparer.Ordinal));

    /// <summary>Checks a command in the bucket that the asking connection has selected.</summary>
    private RespReply DryRun(RespSession session, string user, List<ReadOnlyMemory<byte>> words)
    {
        if (Catalogue.Find(user) is not { } account) return Error($"User '{user}' not found");
        if (listener.Commands.Find(RespArguments.Keyword(words[0])) is not { } info)
            return Error($"Command '{RespArguments.Text(words[0])}' not found");
        if (!info.Takes(words.Count)) return RespArguments.WrongNumber(info.Name);
        var arguments = words[1..];
        return info.Check(account.Rights, arguments, session) is { } violation
            ? RespReply.OfText(violation.Describe(account.Name, session.Statistics.Of(info, arguments).Name))
            : RespReply.Ok;
    }
}
