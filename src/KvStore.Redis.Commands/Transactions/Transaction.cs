using KvStore.Core.Identity;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Objects;

namespace KvStore.Redis.Commands.Transactions;

/// <summary>
/// The commands between MULTI and EXEC, as one command: <c>KV.EXEC watched (key mark exists)... command...</c>. Replies with nil
/// if a watched key has changed, and otherwise with each command's reply. As in Redis, an error in one command does not stop the
/// others.
/// </summary>
internal sealed record Transaction : MultiKeyCommand
{
    /// <summary>
    /// The maximum total bytes of intermediate values. Each APPEND copies its whole value while the partition is blocked.
    /// </summary>
    public const int MaxPut = 256 * 1024 * 1024;

    public const string Name = "KV.EXEC";

    internal static readonly CommandTableEntry[] All = [CommandTableEntry.Internal(Name, -2, KeyPositions.None, Parse)];

    private static readonly Reply.Error TooMuchWork = new(
        "ERR", $"the commands together make values of more than {MaxPut} bytes; nothing was changed. Send fewer at a time.");

    private readonly List<WatchedKey> _watched = [];
    private readonly List<(Invocation Invocation, ParsedCommand? Command, Reply.Error? Wrong)> _steps = [];
    private readonly List<ReadOnlyMemory<byte>> _keys = [];

    private Transaction()
    {
    }

    public override IReadOnlyList<ReadOnlyMemory<byte>> Keys => _keys;

    public override bool MayStoreValue => _steps.Exists(step => step.Command is { MayStoreValue: true });

    /// <summary>The valid commands, with their invocations.</summary>
    public IEnumerable<(Invocation Invocation, ParsedCommand Command)> Commands =>
        _steps.Where(step => step.Command is not null).Select(step => (step.Invocation, step.Command!));

    public bool HasInvalidStep => _steps.Exists(step => step.Command is null);

    /// <summary>Returns the index of the first encoded command among the arguments of a valid transaction.</summary>
    public static int FirstStepOf(Invocation transaction) => 1 + 3 * (int)new Arguments(transaction).Integer(0);

    /// <summary>Encodes a transaction as one invocation.</summary>
    public static Invocation Of(IReadOnlyCollection<WatchedKey> watched, IEnumerable<Invocation> commands)
    {
        List<ReadOnlyMemory<byte>> arguments = [ArgumentParser.OfInteger(watched.Count)];
        foreach (var key in watched)
            arguments.AddRange(key.Key, ArgumentParser.OfInteger((long)key.Mark), ArgumentParser.OfInteger(key.Presence));
        arguments.AddRange(commands.Select(InvocationCodec.Encode));
        return new Invocation(Name, arguments);
    }

    /// <summary>A watched key makes the whole transaction conditional.</summary>
    public override bool NeedsMajority(Invocation invocation) =>
        _watched.Count > 0 || _steps.Exists(static step => step.Command?.NeedsMajority(step.Invocation) == true);

    public SplitTransaction Split(Func<ReadOnlyMemory<byte>, PartitionId> partitionOf) =>
        new(_watched, [.. _steps.Select(step => (step.Invocation, step.Command))], partitionOf);

    public override Reply Run(KeyValues keys, CommandContext at)
    {
        var time = at.ExpiryTime;
        if (!at.IsCommitted && _watched.Exists(watched => !watched.IsStill(keys.Find(watched.Key, time), time)))
            return Reply.None;
        var draft = keys.Draft();
        var replies = new ReplyCollector();
        foreach (var (invocation, command, wrong) in _steps)
        {
            at = at with { Random = at.Random + 1 };
            var reply = command is null ? wrong! : draft.Run(command, invocation, at);
            // A committed move has pushed its element, so it succeeds even if there is nothing left to pop.
            if (invocation.Name == ListMove.Condition && reply != Reply.Ok)
                return at.IsCommitted && reply == Reply.None ? new Reply.List([.. _steps.Select(_ => Reply.None)]) : reply;
            if ((command is PatchKey || invocation.Name == SeenPop.Condition) && reply != Reply.Ok) return reply;
            // MULTI refuses an oversized value when it is queued. The .NET client does not know the nodes' limit.
            if (!at.IsCommitted && reply is Reply.Error && invocation is { Name: "SET", Arguments.Count: > 1 }
                && invocation.Arguments[1].Length > at.MaxValueBytes)
                return reply;
            if (!replies.TryAdd(reply)) return ReplyCollector.TooLarge;
            if (draft.BytesPut > MaxPut) return TooMuchWork;
            if (draft.Work.IsOver) return WorkBudget.OverBudget;
        }
        keys.Keep(draft);
        return new Reply.List(replies.All);
    }

    internal static Transaction Parse(Arguments arguments)
    {
        var transaction = new Transaction();
        var next = 1;
        if (!ArgumentParser.TryInteger(arguments[0], out var watched) || watched < 0 || watched > (arguments.Count - 1) / 3)
            throw RefusedException.Syntax();
        for (; watched > 0; watched--, next += 3)
        {
            if (!ArgumentParser.TryInteger(arguments[next + 1], out var mark)
                || !ArgumentParser.TryInteger(arguments[next + 2], out var presence))
                throw RefusedException.Syntax();
            transaction._watched.Add(WatchedKey.Of(arguments[next], (ulong)mark, presence));
            transaction._keys.Add(arguments[next]);
        }
        for (; next < arguments.Count; next++)
        {
            if (!InvocationCodec.TryRead(arguments[next], out var step) || step.Name == Name) throw RefusedException.Syntax();
            if (CommandTable.TryParse(step, out var command, out var wrong)) transaction._keys.AddRange(command.KeysIn(step));
            transaction._steps.Add((step, command, wrong));
        }
        return transaction;
    }
}
