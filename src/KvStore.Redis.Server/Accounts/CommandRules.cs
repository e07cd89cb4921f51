using System.Collections.Frozen;
using KvStore.Core.Accounts;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Accounts;

/// <summary>
/// The rule of each command. A command of <see cref="CommandTable"/> needs its keys and the role that its flags imply. Every
/// other command is listed here, and <see cref="RespCommandTable"/> refuses one that is not.
/// </summary>
internal static class CommandRules
{
    public static readonly CommandRule AnyAccount = new(Role.Read);

    private static readonly CommandRule Admin = new(Role.Admin), AuditedAdmin = Admin with { IsAudited = true };
    private static readonly CommandRule ReadsKeys = new(Role.Read, RuleScope.Keys), WritesKeys = new(Role.Write, RuleScope.Keys);

    /// <summary>Scripts and functions are shared, so changing them affects every account.</summary>
    private static readonly CommandRule ChangesCode = new(Role.Write, RuleScope.Everything) { IsAudited = true };

    private static readonly FrozenDictionary<string, CommandRule> ByName = Table(
        ("AUTH HELLO QUIT RESET", new CommandRule(default(Role))),
        ("PING ECHO TIME ROLE INFO COMMAND LATENCY CLUSTER READONLY READWRITE ASKING REPLCONF SENTINEL", AnyAccount),
        ("MULTI EXEC DISCARD UNWATCH UNSUBSCRIBE PUNSUBSCRIBE SUNSUBSCRIBE PUBSUB SWAPDB PSYNC", AnyAccount),
        // Some libraries ignore a failed SELECT, and would then use the previous database.
        ("SELECT", AnyAccount),
        ("WATCH KEYS SCAN RANDOMKEY DBSIZE WAIT WAITAOF", ReadsKeys),
        // The leader checks each command that a script calls.
        ("EVAL EVAL_RO EVALSHA EVALSHA_RO FCALL FCALL_RO", ReadsKeys),
        ("RESTORE-ASKING", WritesKeys),
        ("KV.USE", new CommandRule(Role.Read, RuleScope.NamedBucket)),
        ("KV.GET", new CommandRule(Role.Read, RuleScope.KeyInNamedBucket)),
        ("KV.PUT KV.DEL", new CommandRule(Role.Write, RuleScope.KeyInNamedBucket)),
        ("FLUSHDB", new CommandRule(Role.Write, RuleScope.WholeBucket) { IsAudited = true }),
        ("FLUSHALL", new CommandRule(Role.Write, RuleScope.AllDatabases) { IsAudited = true }),
        ("SYNC", new CommandRule(Role.Read, RuleScope.AllDatabases) { IsAudited = true }),
        ("PUBLISH SPUBLISH", new CommandRule(Role.Write, RuleScope.Channel)),
        ("SUBSCRIBE SSUBSCRIBE", new CommandRule(Role.Read, RuleScope.Channels)),
        ("PSUBSCRIBE", new CommandRule(Role.Read, RuleScope.ChannelPatterns)),
        ("MONITOR", AuditedAdmin),
        ("ACL", Subcommands(
            ("WHOAMI GENPASS CAT HELP", AnyAccount), ("USERS LIST GETUSER LOG DRYRUN", Admin),
            ("SETUSER DELUSER", AuditedAdmin))),
        // LIST and UNBLOCK see only the account's own connections.
        ("CLIENT", Subcommands(
            ("ID INFO LIST UNBLOCK GETNAME SETNAME SETINFO REPLY NO-EVICT NO-TOUCH HELP", AnyAccount),
            ("TRACKING CACHING GETREDIR TRACKINGINFO", AnyAccount), ("KILL", AuditedAdmin))),
        ("CONFIG", Subcommands(("GET HELP", AnyAccount), ("SET", AuditedAdmin))),
        ("SLOWLOG", Subcommands(("HELP", AnyAccount), ("GET LEN", Admin), ("RESET", AuditedAdmin))),
        ("SCRIPT", Subcommands(("LOAD EXISTS KILL HELP", AnyAccount), ("FLUSH", ChangesCode))),
        ("FUNCTION", Subcommands(
            ("STATS KILL HELP", AnyAccount), ("LIST DUMP", new CommandRule(Role.Read, RuleScope.FunctionSource)),
            ("LOAD DELETE FLUSH RESTORE", ChangesCode)))).ToFrozenDictionary();

    /// <summary>Returns a command's rule, or null if it has none.</summary>
    public static CommandRule? Of(CommandMetadata command) =>
        ByName.GetValueOrDefault(command.Name)
        ?? (CommandTable.Find(command.Name) is null ? null
            : command.IsWrite ? WritesKeys
            : command.Has(CommandFlags.Reads) ? ReadsKeys
            : null);

    private static CommandRule Subcommands(params (string Names, CommandRule Rule)[] rows) =>
        Admin with { Subcommands = Table(rows) };

    private static Dictionary<string, CommandRule> Table(params (string Names, CommandRule Rule)[] rows) =>
        rows.SelectMany(row => row.Names.Split(' ').Select(name => (name, row.Rule))).ToDictionary(StringComparer.Ordinal);
}
