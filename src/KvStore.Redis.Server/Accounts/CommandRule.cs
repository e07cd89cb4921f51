using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Accounts;
using KvStore.Redis.Server.Commands;

namespace KvStore.Redis.Server.Accounts;

/// <summary>The rights that a command or a subcommand needs. Immutable.</summary>
/// <param name="Role">The least role; the default value if the command needs no login.</param>
/// <param name="Scope">What the account's patterns must include.</param>
internal sealed record CommandRule(Role Role, RuleScope Scope = RuleScope.None)
{
    /// <summary>Whether each use is recorded in the audit log.</summary>
    public bool IsAudited { get; init; }

    /// <summary>The subcommands' rules by name, if they differ. This rule then applies to unknown subcommands.</summary>
    public IReadOnlyDictionary<string, CommandRule>? Subcommands { get; init; }

    /// <summary>Returns the rule of the subcommand that the arguments name, or else this one.</summary>
    public CommandRule For(IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        Subcommands?.GetValueOrDefault(RespArguments.Keyword(arguments[0])) ?? this;

    /// <summary>Returns the right that a command with a valid number of arguments lacks, or null.</summary>
    /// <param name="rights">The rights to check.</param>
    /// <param name="command">The command's definition.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="session">The connection, which determines the buckets.</param>
    public Violation? Check(
        Rights rights, CommandMetadata command, IReadOnlyList<ReadOnlyMemory<byte>> arguments, RespSession session)
    {
        if (Role == default) return null;
        var name = command.Name;
        var first = arguments.Count > 0 ? arguments[0] : default;
        return Scope switch
        {
            RuleScope.Keys => CheckKeys(rights, command, arguments, session.Selected),
            RuleScope.KeyInNamedBucket =>
                Lacks(Access.ToKey(Role, VersionArguments.BucketOf(name, arguments) ?? session.Selected, first.Span)),
            RuleScope.NamedBucket when BucketName.TryCreate(RespArguments.Text(first), out var bucket, out _) =>
                Lacks(Access.InBucket(Role, bucket)),
            RuleScope.WholeBucket => Lacks(Access.ToWholeBucket(Role, session.Selected)),
            RuleScope.AllDatabases => CheckDatabases(rights, name, first, session),
            RuleScope.Everything => Lacks(Access.ToEverything(Role)),
            RuleScope.Channel => Lacks(Access.ToChannel(Role, first.Span)),
            RuleScope.Channels or RuleScope.ChannelPatterns => CheckSubscriptions(rights, name, arguments),
            RuleScope.FunctionSource when ReturnsSource(arguments) => Lacks(Access.ToWholeBucket(Role, FunctionBucket.Name)),
            _ => Lacks(Access.Of(Role)),
        };

        Violation? Lacks(Access access) => Violation.Of(rights, access.As(name, first.Span));
    }

    private static bool ReturnsSource(IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        RespArguments.Keyword(arguments[0]) != "LIST" || arguments.Any(word => RespArguments.Keyword(word) == "WITHCODE");

    private Violation? CheckDatabases(Rights rights, string command, ReadOnlyMemory<byte> first, RespSession session) =>
        Databases.Names.Take(session.DatabaseCount - 1).Prepend(session.Bucket)
            .Select(database => Violation.Of(rights, Access.ToWholeBucket(Role, database).As(command, first.Span)))
            .FirstOrDefault(violation => violation is not null);

    private Violation? CheckKeys(
        Rights rights, CommandMetadata command, IReadOnlyList<ReadOnlyMemory<byte>> arguments, BucketName bucket)
    {
        if (rights.Commands is not null)
        {
            var (denial, key) =
                RuleCheck.Of(rights, Role, bucket, new Invocation(command.Name, arguments), command.LocateKeys(arguments));
            return Violation.Of(denial, Access.ToKey(Role, bucket, key.Span));
        }
        if (!rights.Keys.IsAll)
        {
            var (range, among) = command.LocateKeys(arguments);
            var last = range.LastOf(among.Count);
            for (var i = range.First; i <= last; i += range.Step)
            {
                if (Violation.Of(rights, Access.ToKey(Role, bucket, among[i - 1].Span)) is { } violation) return violation;
            }
            if (range.First <= last) return null;
        }
        return Violation.Of(rights, Access.InBucket(Role, bucket));
    }

    private Violation? CheckSubscriptions(Rights rights, string command, IReadOnlyList<ReadOnlyMemory<byte>> names)
    {
        foreach (var name in names)
        {
            var access = Scope == RuleScope.Channels ? Access.ToChannel(Role, name.Span) : Access.ToChannels(name.Span);
            if (Violation.Of(rights, access.As(command, names[0].Span)) is { } violation) return violation;
        }
        return null;
    }
}
