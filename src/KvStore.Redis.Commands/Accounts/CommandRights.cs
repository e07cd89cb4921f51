using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Scripts;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Accounts;

/// <summary>
/// Applies an account's rights to commands. The origin checks the keys that a command names, and then attaches the rights to a
/// command that may use others.
/// </summary>
internal static class CommandRights
{
    public static readonly Reply.Error TooLarge = new(
        "ERR",
        $"with the account's patterns, which each script carries, the transaction has more than {CommandLimits.MaxAtomicBytes} "
        + "bytes; nothing was done. Send fewer scripts at a time.");

    private static readonly CommandRefusal Damaged = new(Denial.None, "The command is damaged. Nothing was done.");

    /// <summary>
    /// Checks a command that a client has encoded itself. Returns null if <paramref name="toSend"/> may go to the leader.
    /// </summary>
    /// <param name="rights">The client's rights.</param>
    /// <param name="account">The account's name, for the error.</param>
    /// <param name="routedBy">The request's key. A command on one key runs on it, whatever its arguments say.</param>
    /// <param name="encoded">The request's command.</param>
    /// <param name="toSend">The command, with the rights attached where the leader needs them.</param>
    public static CommandRefusal? Authorize(
        Rights rights, string account, BucketKey routedBy, ReadOnlyMemory<byte> encoded, out ReadOnlyMemory<byte> toSend)
    {
        toSend = encoded;
        if (InvocationFormat.KindOf(encoded) != InvocationKind.Command) return Damaged;
        if (rights.IsUnrestricted) return null;
        if (!InvocationCodec.TryRead(encoded, out var invocation)) return Damaged;
        if (!CommandTable.TryParse(invocation, out var command, out var wrong))
            return new CommandRefusal(Denial.None, wrong.Text);
        if (Refusal(rights, account, routedBy, command, invocation) is { } refusal) return refusal;
        if (Restrict(rights, invocation) is not { } restricted) return new CommandRefusal(Denial.None, TooLarge.Text);
        if (restricted != invocation) toSend = InvocationCodec.Encode(restricted);
        return null;
    }

    /// <summary>Checks a parsed command and the key that routes it. Returns null if they are allowed.</summary>
    public static CommandRefusal? Refusal(
        Rights rights, string account, BucketKey routedBy, ParsedCommand command, Invocation invocation)
    {
        var denial = rights.Check(Access.ToKey(Role.Read, routedBy));
        if (denial == Denial.Key && rights.Allows(Access.ToKey(Role.Write, routedBy))) denial = Denial.None;
        if (denial == Denial.None) denial = Check(rights, routedBy.Bucket, command, invocation);
        if (denial == Denial.None && rights.Commands is not null && command is KeyCommand)
        {
            var asRun = invocation with { Arguments = [routedBy.Key.Memory, .. invocation.Arguments.Skip(1)] };
            denial = Check(rights, routedBy.Bucket, command, asRun);
        }
        if (denial == Denial.None) return null;
        var reason = denial switch
        {
            Denial.Role when rights.Commands is null => "does not have the role for this command",
            Denial.Role when command is Transaction => "may not run this transaction, or one of its commands",
            Denial.Role => $"needs +{string.Join(" +", RuleCheck.NamesOf(command, invocation.Name)).ToLowerInvariant()}",
            Denial.Bucket => $"may not use bucket '{routedBy.Bucket}'",
            _ => $"may not use this key of bucket '{routedBy.Bucket}'",
        };
        return new CommandRefusal(
            denial, $"Account '{account}' {reason}. Nothing was changed. Use another account, or ask an admin for the right.");
    }

    /// <summary>
    /// Checks the keys that a command names. A script needs only the read role here, so whatever passes must also go through
    /// <see cref="Restrict"/>.
    /// </summary>
    public static Denial Check(Rights rights, BucketName bucket, ParsedCommand command, Invocation invocation)
    {
        if (rights.IsUnrestricted) return Denial.None;
        if (rights.Commands is not null) return CheckRules(rights, bucket, command, invocation);
        if (command is KeyCommand) return rights.Check(Access.ToKey(RoleOf(command), bucket, invocation.Arguments[0].Span));
        var denial = rights.Check(Access.InBucket(RoleOf(command), bucket));
        if (denial != Denial.None) return denial;
        foreach (var key in command.KeysIn(invocation))
        {
            if ((denial = rights.Check(Access.ToKey(Role.Read, bucket, key.Span))) != Denial.None) return denial;
        }
        return Denial.None;
    }

    /// <summary>
    /// Attaches the rights to a script or SORT, also inside a transaction, and returns any other command unchanged. Returns null
    /// if the result would be <see cref="TooLarge"/>.
    /// </summary>
    public static Invocation? Restrict(Rights rights, Invocation invocation) =>
        rights.Role == Role.Admin || rights is { Role: Role.Write, Keys.IsAll: true, Channels.IsAll: true, Commands: null }
            ? invocation
        : RestrictedCommand.AppliesTo(invocation.Name) ? RestrictedCommand.Of(rights, invocation)
        : invocation.Name == Transaction.Name ? RestrictSteps(rights, invocation)
        : invocation;

    /// <summary>
    /// A client's own <see cref="RestrictedCommand"/> would replace its rights. An invalid step might be valid for a leader of a
    /// later release. A <see cref="PatchKey"/> writes cells without the checks of their commands. A script that lists
    /// its reads would escape the rules for its own command, and a <see cref="CommandSequence"/> those for its commands.
    /// </summary>
    private static Role RoleOf(ParsedCommand command) => command switch
    {
        RestrictedCommand or PatchKey or Transaction { HasInvalidStep: true } or RunScript { ListsReads: true } => Role.Admin,
        CommandSequence => Role.Admin,
        Transaction transaction => transaction.Commands.Select(step => RoleOf(step.Command)).DefaultIfEmpty(Role.Read).Max(),
        ScatterCommand scatter => CommandTable.TryParse(scatter.Parts.First(), out var part, out _) ? RoleOf(part) : Role.Admin,
        RunScript or { IsRead: true } => Role.Read,
        _ => Role.Write,
    };

    private static Invocation? RestrictSteps(Rights rights, Invocation transaction)
    {
        var arguments = default(ReadOnlyMemory<byte>[]);
        var bytes = InvocationCodec.MaxSize(transaction);
        for (var i = Transaction.FirstStepOf(transaction); i < transaction.Arguments.Count; i++)
        {
            var encoded = transaction.Arguments[i];
            if (!InvocationCodec.TryRead(encoded, out var step) || !RestrictedCommand.AppliesTo(step.Name)) continue;
            arguments ??= [.. transaction.Arguments];
            arguments[i] = InvocationCodec.Encode(RestrictedCommand.Of(rights, step));
            if ((bytes += arguments[i].Length - encoded.Length) > CommandLimits.MaxAtomicBytes) return null;
        }
        return arguments is null ? transaction : transaction with { Arguments = arguments };
    }

    private static Denial CheckRules(Rights rights, BucketName bucket, ParsedCommand command, Invocation invocation)
    {
        var role = RoleOf(command);
        if (role == Role.Admin) return Denial.Role;
        if (command is Transaction transaction) return CheckSteps(rights, bucket, transaction, invocation);
        var keys = command.KeysIn(invocation).ToList();
        foreach (var name in RuleCheck.NamesOf(command, invocation.Name))
        {
            var (denial, _) = RuleCheck.Of(rights, role, bucket, invocation with { Name = name }, (KeyPositions.All, keys));
            if (denial != Denial.None) return denial;
        }
        return Denial.None;
    }

    /// <summary>Some calls on one key are transactions internally, so only several writes need the right to one.</summary>
    private static Denial CheckSteps(Rights rights, BucketName bucket, Transaction transaction, Invocation invocation)
    {
        if (transaction.Commands.Count(step => RoleOf(step.Command) != Role.Read) > 1
            && !(rights.Allows(Access.Of(Role.Read).As("MULTI")) && rights.Allows(Access.Of(Role.Read).As("EXEC"))))
            return Denial.Role;
        for (var i = 1; i < Transaction.FirstStepOf(invocation); i += 3)
        {
            var watch = rights.Check(Access.ToKey(Role.Read, bucket, invocation.Arguments[i].Span).As("WATCH"));
            if (watch != Denial.None) return watch;
        }
        return transaction.Commands.Select(step => CheckRules(rights, bucket, step.Command, step.Invocation))
            .FirstOrDefault(denial => denial != Denial.None);
    }
}

/// <summary>Why a client's encoded command is not sent to its leader.</summary>
/// <param name="Denial">The missing right; <see cref="Denial.None"/> if the command is invalid.</param>
/// <param name="Message">The error for the client.</param>
internal sealed record CommandRefusal(Denial Denial, string Message);
