using KvStore.Core.Calls;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Client.Requests;

/// <summary>The outcome of a command. Pure.</summary>
internal sealed record CommandOutcome(WriteStatus Status, string Problem, int Attempts = 0) : ILocalMessage
{
    public static readonly CommandOutcome Busy = new(WriteStatus.NotDone, WriteResults.Busy().Problem);

    public static readonly CommandOutcome LostReply =
        new(WriteStatus.Unknown, "The command has run, but its reply was lost. Read the key to find out.");

    /// <summary>The command's reply, if it is done.</summary>
    public Reply Answer { get; init; } = Reply.None;

    /// <summary>The reply to a call that <see cref="CommandCall.IsRaw"/>.</summary>
    public ReadOnlyMemory<byte> Raw { get; init; }

    /// <summary>Whether the request itself is the problem, so that repeating it cannot help.</summary>
    public bool IsRefused { get; init; }

    /// <summary>The reply, if it is an integer.</summary>
    public long Number => (Answer as Reply.Integer)?.Value ?? 0;

    /// <summary>The reply, if it is a list.</summary>
    public IReadOnlyList<Reply> Items => (Answer as Reply.List)?.Items ?? [];

    public static CommandOutcome Of(
        ReplyVerdict? last, bool mayBeApplied, int attempts, bool isRaw = false) => last?.Answer switch
    {
        ClientProtocol.CommandDone { Result: RequestResult.Done } done when isRaw =>
            new(WriteStatus.Done, "", attempts) { Raw = done.Answer },
        ClientProtocol.CommandDone { Result: RequestResult.Done } done =>
            (ReplyCodec.TryRead(done.Answer, out var decoded) ? decoded : null) switch
            {
                Reply.Error error => Of(error) with { Attempts = attempts },
                { } answer => new(WriteStatus.Done, "", attempts) { Answer = answer },
                _ => LostReply with { Attempts = attempts },
            },
        var other when mayBeApplied =>
            new(WriteStatus.Unknown, $"{Why(other)} The change may have been applied. Read the key to find out.", attempts),
        ClientProtocol.BadRequest bad => new(WriteStatus.NotDone, bad.Text, attempts) { IsRefused = !bad.IsTemporary },
        ClientProtocol.CommandDone { Failure: CommandFailure.OverBudget } =>
            new(
                WriteStatus.NotDone, "The call reads or writes too many bytes. Nothing was changed. Take fewer items at a time.",
                attempts)
            {
                IsRefused = true,
            },
        var other => new(WriteStatus.NotDone, $"{Why(other)} Nothing was changed. Try again.", attempts),
    };

    /// <summary>Returns the outcome of a command, other than a script, whose reply is an error.</summary>
    public static CommandOutcome Of(Reply.Error error) => error.Code == ObjectCalls.WrongType
        ? new(WriteStatus.WrongType, ObjectCalls.OtherType)
        : new(WriteStatus.NotDone, $"Nothing was changed: {error.Text.TrimEnd('.')}.");

    private static string Why(IWireMessage? answer) => answer switch
    {
        ClientProtocol.CommandDone { Failure: CommandFailure.Forgotten } =>
            "An attempt got no reply, and no node has a record of it.",
        ClientProtocol.CommandDone { Failure: CommandFailure.TooLarge } => "The value with all its siblings is too large.",
        ClientProtocol.CommandDone { Failure: CommandFailure.Contention } =>
            "Competing requests for the key interrupted this one until the deadline.",
        ClientProtocol.CommandDone { Failure: CommandFailure.StaleRing } => "The ring has just changed.",
        ClientProtocol.CommandDone => "Too few of the key's primaries acknowledged the change in time.",
        ClientProtocol.Busy => "The nodes have too many requests.",
        _ => NoReply.Text,
    };
}
