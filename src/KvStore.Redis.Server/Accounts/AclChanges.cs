using KvStore.Core.Accounts;
using KvStore.Node.Accounts;
using KvStore.Node.RingOwner;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Accounts;

/// <summary>ACL SETUSER and ACL DELUSER, which change the accounts of the whole cluster. Thread-safe.</summary>
internal sealed class AclChanges(RespAccounts accounts)
{
    /// <summary>Some cluster clients send the same change to all nodes at once. Those that lose start again.</summary>
    private const int MaxTries = 3;

    /// <summary>The end of the latest change. They take turns, because a node refuses a proposal while it has another.</summary>
    private Task _latest = Task.CompletedTask;

    public Task<RespResult> Set(
        RespSession session, string name, List<ReadOnlyMemory<byte>> rules) => Run(session, "ACL|SETUSER", async () =>
    {
        AclLimits.Check(rules);
        var before = accounts.Catalogue.Find(name) ?? AclRules.Blank(name);
        var ruled = AclRules.Apply(before, rules);
        // The catalogue checks this too, but only after the passwords' slow hashes.
        if (ruled.Problem() is { } problem) throw new RefusedException($"{problem} Nothing was changed.");
        var after = ruled with
        {
            Passwords = await new AclPasswords(accounts.Hasher).Apply(before.Passwords, rules),
            AcceptsAnyPassword = !before.IsDefault && (AclRules.AsksForNoPassword(rules) ?? before.AcceptsAnyPassword),
        };
        if (after.AcceptsAnyPassword && !before.AcceptsAnyPassword && accounts.Hasher.MinLength > 0)
            throw AclRules.Refusal(
                "nopass"u8.ToArray(),
                $"Anyone could log in; nothing was changed. Give a password, or set {PasswordHash.MinLengthSetting} = 0.");
        var change = new AccountChange.Alter(name, _ => after)
        {
            IfMissing = AclRules.Blank(name),
            AllowsAnonymous = AclRules.AsksForNoPassword(rules),
            Precondition = found => found == before ? null : "Another client has changed the account meanwhile. Try again.",
        };
        return await Make(change, RespReply.Ok);
    });

    public Task<RespResult> Delete(RespSession session, IEnumerable<string> names) => Run(session, "ACL|DELUSER", async () =>
    {
        var existing = names.Distinct().Where(name => accounts.Catalogue.Find(name) is not null).ToList();
        return existing.Contains(Account.DefaultName) ? throw new RefusedException("The 'default' user cannot be removed")
            : existing.Count == 0 ? RespReply.Zero
            : await Make(new AccountChange.Drop([.. existing]), RespArguments.Integer(existing.Count));
    });

    /// <summary>As in Redis, a client that revokes its own login gets the reply before its connection closes.</summary>
    private async Task<RespResult> Run(RespSession session, string command, Func<Task<RespReply>> attempt)
    {
        var login = session.Login.Current!;
        session.Login.StopWatching();
        var reply = await Repeat(attempt, login, command);
        var isRevoked = login.Revoked.IsCancellationRequested;
        if (!isRevoked) session.Login.Set(login);
        return new RespResult(reply, CloseAfter: isRevoked);
    }

    private async Task<RespReply> Repeat(Func<Task<RespReply>> attempt, Login login, string command)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _latest, turn.Task);
        try
        {
            for (var tries = 1; ; tries++)
            {
                if (Violation.Of(login.Rights, Access.Of(Role.Admin).As(command)) is { } lost)
                    return lost.Error(login.Account, "acl");
                var before = accounts.Catalogue;
                var reply = await attempt();
                var hasLost = reply is RespReply.Error { Code: "ERR" } && accounts.Catalogue != before;
                if (!hasLost || tries == MaxTries) return reply;
            }
        }
        catch (RefusedException refused)
        {
            return Replies.Of(refused.Error);
        }
        finally
        {
            turn.SetResult();
        }
    }

    private async Task<RespReply> Make(AccountChange change, RespReply done)
    {
        var answer = await accounts.Changes.Make(change);
        return answer.Outcome == RingCommands.Outcome.Done
            ? done
            : new RespReply.Error(answer.Outcome == RingCommands.Outcome.Refused ? "ERR" : "UNKNOWN", answer.Message);
    }
}
