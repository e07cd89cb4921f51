using System.Runtime.CompilerServices;
using KvStore.Core.Accounts;
using KvStore.Node.Accounts;
using KvStore.Redis.Server.Monitoring;

namespace KvStore.Redis.Server.Accounts;

/// <summary>
/// Enforces the commands' rules: before a command starts or is queued, and for as long as it blocks or streams its reply. It
/// also records administrative commands in the audit log. Thread-safe.
/// </summary>
internal sealed class CommandGuard(RespAccounts accounts)
{
    /// <summary>Returns the command with its rule, if it has one.</summary>
    public RespCommandInfo Extend(RespCommandInfo command)
    {
        if (CommandRules.Of(command) is not { } rule) return command;
        var ruled = command with { Rule = rule };
        return rule.IsAudited || rule.Subcommands is not null ? ruled with { Execute = request => RunAudited(ruled, request) }
            : command.MayBlock is not null ? ruled with { Execute = request => RunBlocking(ruled, request) }
            : ruled;
    }

    /// <summary>Returns the error for a command that the connection may not send, or null. Called by its reader.</summary>
    public RespReply.Error? Refusal(RespCommandInfo info, RespCommand command, RespSession session)
    {
        var rights = session.Login.Rights;
        var arguments = command.Arguments;
        if (rights.Role == Role.Admin || info.Check(rights, arguments, session) is not { } violation) return null;
        var rule = info.Rule!.For(arguments);
        // Libraries probe for subcommands, and expect this error from a server that lacks one.
        if (rule.Subcommands is not null)
            return new RespReply.Error("ERR", $"unknown subcommand '{RespArguments.Text(arguments[0])}'. Try {info.Name} HELP.");
        if (info.Name == "WATCH" && session.Transaction is not { IsOpen: true })
            (session.Transaction ??= new RespTransaction()).IsBlind = true;
        var name = session.Statistics.Of(info, arguments).Name;
        var account = session.Login.Account;
        accounts.Denials.Add(session, violation.Reason, violation.Denial == Denial.Role ? name : violation.Name, account);
        if (rule.IsAudited || rule.Role == Role.Admin)
            _ = Record(info, command, session, session.Selected.Value, AuditOutcome.Denied);
        if (info.Name != "EXEC") return violation.Error(account, name);
        session.Transaction = null;
        return new RespReply.Error("EXECABORT", $"Transaction discarded because of: NOPERM {violation.Describe(account, name)}");
    }

    private static IDisposable KeepAllowed(RespCommandInfo info, RespRequest request) =>
        request.Session.Login.Require(rights => info.Check(rights, request.Arguments, request.Session) is null);

    private static async ValueTask<RespResult> RunBlocking(RespCommandInfo info, RespRequest request)
    {
        using var allowed = request.Blocking is null ? null : KeepAllowed(info, request);
        return await info.Execute(request);
    }

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> Stream(
        RespCommandInfo info, RespRequest request, RespReply.Streamed reply,
        [EnumeratorCancellation] CancellationToken cancelled = default)
    {
        using var allowed = KeepAllowed(info, request);
        await foreach (var chunk in reply.Chunks.WithCancellation(cancelled))
        {
            if (request.Session.IsClosing) yield break;
            yield return chunk;
        }
    }

    private async ValueTask<RespResult> RunAudited(RespCommandInfo info, RespRequest request)
    {
        if (!info.Rule!.For(request.Arguments).IsAudited) return await info.Execute(request);
        // A change may still be made after its client has disconnected.
        var outcome = AuditOutcome.Unknown;
        try
        {
            var result = await info.Execute(request);
            outcome = result.Reply is not RespReply.Error error ? AuditOutcome.Done
                : error.Code == "UNKNOWN" ? AuditOutcome.Unknown
                : AuditOutcome.Refused;
            return result.Reply is RespReply.Streamed streamed ? new RespReply.Streamed(Stream(info, request, streamed)) : result;
        }
        finally
        {
            await Record(info, new RespCommand(request.Name, request.Arguments), request.Session, request.Bucket.Value, outcome);
        }
    }

    private Task Record(RespCommandInfo info, RespCommand command, RespSession session, string bucket, AuditOutcome outcome)
    {
        var hasSubcommand = info.Rule!.Subcommands is not null;
        var action = session.Statistics.Of(info, command.Arguments).Name.Replace('|', ' ');
        var detail = info.Rule.Scope switch
        {
            RuleScope.WholeBucket => $"bucket {bucket}",
            RuleScope.AllDatabases => $"bucket {session.Bucket}{(session.DatabaseCount > 1 ? " and the databases" : "")}",
            _ => LoggedCommand.Detail(command, hasSubcommand ? 1 : 0),
        };
        return accounts.Audit.Record(session.Login.Caller!, session.Login.Current!, action, detail, outcome);
    }
}
