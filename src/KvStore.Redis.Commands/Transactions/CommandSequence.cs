using KvStore.Core.Leaders;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Commands.Transactions;

/// <summary>
/// Consecutive commands of one connection on one key, as one request: <c>KV.SEQUENCE key command...</c>. They share a write and
/// a retry, so no failure can reorder them. It runs as many as fit, and replies with the list of their replies. Its sender
/// continues with the rest.
/// <para>Invariants: (1) each command has the result that it would have alone; (2) the reply to several commands is small enough
/// for any port to accept without a reservation, and for the replicas to cache, so a failover loses no reply that it would not
/// lose without the sequence.</para>
/// </summary>
internal sealed record CommandSequence : MultiKeyCommand
{
    public const string Name = "KV.SEQUENCE";

    internal static readonly CommandTableEntry[] All = [CommandTableEntry.Internal(Name, -3, KeyPositions.One, Parse)];

    /// <summary>No further command runs after this much work, because the key's partition waits meanwhile.</summary>
    private const int MaxSteps = 1_000_000, MaxBytesPut = 1 << 20;

    private readonly List<(Invocation Invocation, KeyCommand Command)> _commands;

    private CommandSequence(ReadOnlyMemory<byte> key, List<(Invocation Invocation, KeyCommand Command)> commands)
    {
        _commands = commands;
        Keys = [key];
        Access = commands.TrueForAll(static step => step.Command.IsRead) ? AccessMode.Reads : AccessMode.Updates;
    }

    public override IReadOnlyList<ReadOnlyMemory<byte>> Keys { get; }

    public override AccessMode Access { get; }

    public override bool MayStoreValue => _commands.Exists(static step => step.Command.MayStoreValue);

    public IReadOnlyList<(Invocation Invocation, KeyCommand Command)> Commands => _commands;

    public static Invocation Of(ReadOnlyMemory<byte> key, IEnumerable<Invocation> commands) =>
        new(Name, [key, .. commands.Select(InvocationCodec.Encode)]);

    public override bool NeedsMajority(Invocation invocation) =>
        _commands.Exists(static step => step.Command.NeedsMajority(step.Invocation));

    public override Reply Run(KeyValues keys, CommandContext at)
    {
        List<Reply> replies = [];
        var bytesLeft = ReplyCache.MaxSequenceBytes - ReplyCollector.SizeOf(new Reply.List([]));
        var bytesPut = 0L;
        foreach (var (invocation, command) in _commands)
        {
            if (keys.Work.Steps > MaxSteps || bytesPut > MaxBytesPut) break;
            at = at with { Random = at.Random + 1 };
            var draft = keys.Draft(isSeparateChange: true);
            var reply = draft.Run(command, invocation, at);
            bytesLeft -= ReplyCollector.SizeOf(reply);
            if (bytesLeft < 0 && replies.Count > 0) break;
            keys.Keep(draft);
            bytesPut += draft.BytesPut;
            replies.Add(reply);
        }
        return new Reply.List(replies);
    }

    /// <summary>The sequence ends before a command that is invalid, or is not on its key alone.</summary>
    private static CommandSequence Parse(Arguments arguments)
    {
        var key = arguments[0];
        List<(Invocation Invocation, KeyCommand Command)> commands = new(arguments.Count - 1);
        foreach (var encoded in arguments.From(1))
        {
            if (!InvocationCodec.TryRead(encoded, out var step) || step.Name == Name) throw RefusedException.Syntax();
            if (!CommandTable.TryParse(step, out var parsed, out _) || parsed is not KeyCommand command) break;
            if (!step.Arguments[0].Span.SequenceEqual(key.Span)) break;
            commands.Add((step, command));
        }
        return new CommandSequence(key, commands);
    }
}
