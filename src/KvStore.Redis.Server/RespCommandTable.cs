using System.Globalization;
using System.Text;
using KvStore.Core.Buckets;
using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Accounts;

namespace KvStore.Redis.Server;

/// <summary>
/// The commands of the Redis listener. An unknown name, a wrong number of arguments, missing authentication or a missing right
/// returns the same error as in Redis, and changes nothing.
/// <para>Immutable and thread-safe.</para>
/// </summary>
internal sealed class RespCommandTable(IEnumerable<RespCommandInfo> commands, CommandGuard guard)
{
    private readonly Dictionary<string, RespCommandInfo> _commands = commands.Select(RequireRule).ToDictionary(
        command => command.Name, StringComparer.Ordinal);

    /// <summary>All commands, ordered by name.</summary>
    public IEnumerable<RespCommandInfo> All => _commands.Values.OrderBy(command => command.Name, StringComparer.Ordinal);

    /// <summary>Returns a bucket's placement, or null if the bucket does not exist.</summary>
    public Func<BucketName, KeyPlacement?> PlacementOf { get; init; } = static _ => null;

    public RespCommandInfo? Find(string name) => _commands.GetValueOrDefault(name);

    /// <summary>Returns the error for a command whose name has been looked up, or null if it may run.</summary>
    public RespReply.Error? Refusal(RespCommandInfo? info, RespCommand command, RespSession session) =>
        info is null ? Unknown(command)
            : !info.Takes(command.Arguments.Count + 1) ? RespArguments.WrongNumber(command.Name)
            : !session.IsAuthenticated && !info.Has(CommandFlags.BeforeAuthentication)
                ? session.Login.NoAuthentication("Authentication required.")
            : guard.Refusal(info, command, session) is { } denied ? denied
            : session.LacksBucket && UsesBucket(info) ? NoBucket
            : session.IsInSubscribedMode && !IsForSubscribers(info) ? NotForSubscribers(info, command, session)
            : session.IsMonitor && (info.IsWrite || info.Has(CommandFlags.Reads)) ? NotForMonitors
            : session.Slots?.Redirect(info, command.Arguments, isInTransaction: session.Transaction is not null);

    private static readonly RespReply.Error NotForMonitors = new("ERR", "Replica can't interact with the keyspace");

    private static readonly RespReply.Error NoBucket = new(
        "ERR",
        "the last KV.USE of this connection has failed, so this command would use another bucket; nothing was done. "
        + "Send KV.USE with a bucket that exists.");

    private static bool UsesBucket(RespCommandInfo info) => info.IsWrite || info.Keys != KeyPositions.None
        || info.Has(CommandFlags.Reads | CommandFlags.CountsKeys | CommandFlags.TouchesAnyKey);

    private static RespCommandInfo RequireRule(RespCommandInfo command) =>
        command.Rule is { } rule && command.Subcommands.All(one => rule.Subcommands?.ContainsKey(one.Name) != false)
            ? command
            : throw new ArgumentException($"{command.Name} or one of its subcommands has no entry in {nameof(CommandRules)}.");

    private static bool IsForSubscribers(RespCommandInfo info) => info.Name is "SUBSCRIBE" or "PSUBSCRIBE" or "SSUBSCRIBE"
        or "UNSUBSCRIBE" or "PUNSUBSCRIBE" or "SUNSUBSCRIBE" or "PING" or "QUIT" or "RESET";

    private static RespReply.Error NotForSubscribers(RespCommandInfo info, RespCommand command, RespSession session)
    {
        var reason = $"Can't execute '{session.Statistics.Of(info, command.Arguments).Name}': "
            + "only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context";
        return info.Name == "EXEC" ? new("EXECABORT", $"Transaction discarded because of: {reason}") : new("ERR", reason);
    }

    private static RespReply.Error Unknown(RespCommand command)
    {
        const int maxShown = 128;
        var shown = new StringBuilder();
        foreach (var argument in command.Arguments)
        {
            if (shown.Length >= maxShown) break;
            var text = argument.Span[..Math.Min(argument.Length, maxShown - shown.Length)];
            shown.Append(CultureInfo.InvariantCulture, $"'{Encoding.Latin1.GetString(text)}' ");
        }
        if (shown.Length > 0) shown.Insert(0, ", with args beginning with: ");
        return new RespReply.Error("ERR", $"unknown command '{command.NameAsSent}'{shown}");
    }
}
