using System.CommandLine;
using KvStore.Core.Accounts;
using KvStore.Http.Contracts.Accounts;

namespace KvStore.Cli.Accounts;

/// <summary>The options that set an account's role, rules and patterns.</summary>
internal sealed class RightsOptions
{
    private static readonly string[] TableRights = [NamedCommand.CreateTable, NamedCommand.AlterTable, NamedCommand.DeleteTable];

    private readonly Option<string?> _role = new("--role") { Description = "read, write or admin" };
    private readonly Option<string[]> _buckets, _keys, _channels;
    private readonly Option<bool> _noChannels = new("--no-channels") { Description = "allow no pub/sub channel" };

    private readonly Option<string?> _commands = new("--commands")
    {
        Description = "Redis ACL rules that add commands to the role or take them away, such as '-@dangerous +info'",
    };

    private readonly Option<bool?> _manageTables = new("--manage-tables")
    {
        Description = "whether it may create, alter and delete the tables that match its patterns",
    };

    public RightsOptions(bool isNew)
    {
        _role.Required = isNew;
        _role.AcceptOnlyFromAmong("read", "write", "admin");
        _buckets = Patterns("bucket");
        _keys = Patterns("key");
        _channels = Patterns("channel");

        Option<string[]> Patterns(string what) => new($"--{what}")
        {
            Description = $"a pattern of the {what}s that it may use. Can be given several times"
                + (isNew ? " (default: all)" : ". Replaces its earlier patterns"),
        };
    }

    public Symbol[] Symbols => [_role, _buckets, _keys, _channels, _noChannels, _commands, _manageTables];

    /// <summary>Returns a request with the options that were given.</summary>
    public AccountRequest RequestOf(ParseResult parsed)
    {
        var channels = OrNull(parsed.GetValue(_channels));
        if (parsed.GetValue(_noChannels) && channels is not null)
            throw new CliException(ExitCode.Usage, "--channel and --no-channels cannot be used together; nothing was changed.");
        var rules = (parsed.GetValue(_commands) ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries).ToList();
        if (parsed.GetValue(_manageTables) is { } manages)
            rules.InsertRange(0, TableRights.Select(right => $"{(manages ? '+' : '-')}{right.ToLowerInvariant()}"));
        return new AccountRequest
        {
            Role = parsed.GetValue(_role),
            Buckets = OrNull(parsed.GetValue(_buckets)),
            Keys = OrNull(parsed.GetValue(_keys)),
            Channels = parsed.GetValue(_noChannels) ? [] : channels,
            Commands = OrNull([.. rules]),
        };
    }

    private static string[]? OrNull(string[]? items) => items is [_, ..] ? items : null;
}
