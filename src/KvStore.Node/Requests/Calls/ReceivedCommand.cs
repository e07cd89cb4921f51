using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.SizeLimits;
using KvStore.Node.Memory;
using KvStore.Node.Overload;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Transactions;
using KvStore.Transport.Loop;
using KvStore.Wire;

namespace KvStore.Node.Calls;

/// <summary>A command that its leader has received and parsed. One thread at a time runs it.</summary>
internal sealed class ReceivedCommand(ParsedCommand command, Invocation invocation, BucketKey[] keys, TimeSpan deadline)
{
    private static readonly Reply.Error TooLate = new(
        "TRYAGAIN", "the command timed out behind earlier commands; nothing was changed, try again");

    private static readonly Reply.Error NoMemory = new(
        "BUSY", "the key's leader has no memory for this command; nothing was changed, try again or work on less at a time");

    public static readonly Reply.Error StagingName = new("ERR", $"{StagingKeys.Refusal}; nothing was changed. Use another key.");

    private static readonly Func<TimeSpan>? ProcessorTime = ThreadClock.IsSupported ? ThreadClock.Read : null;

    private LeaderGate? _gate;
    private LeaderTicket? _ticket;
    private CommandMemory? _memory;
    private int _inputBytes;
    private bool _isPart, _isInspection, _scriptNeedsRoom;
    private TimeSpan _budget;
    private Progress _progress;
    private bool _isAbandoned;

    private enum Progress
    {
        Waiting,
        Evaluated,
        Withdrawn,
    }

    public ParsedCommand Command => command;

    /// <inheritdoc cref="ClientProtocol.ILimitedRequest.ReplyLimit"/>
    public int ReplyLimit { get; private set; }

    /// <summary>Whether it runs in a partition's log.</summary>
    public bool WritesToLog { get; set; }

    /// <summary>Null unless its bucket has a size limit.</summary>
    public BucketUse? Use { get; set; }

    public string Name => invocation.Name;

    public bool NeedsMajority => command.NeedsMajority(invocation);

    /// <summary>The command's distinct declared keys. The first is the key by which it was routed.</summary>
    public BucketKey[] Keys => keys;

    /// <summary>A command that was admitted as small gets its ticket when it first needs memory.</summary>
    private LeaderTicket Ticket => _ticket ??= new LeaderTicket(_gate!, deadline);

    private bool IsOfRename => command is Transaction all
        ? all.Commands.Any(static step => step.Invocation.Name == CollectionPiece.Writer)
        : Name == CollectionPiece.Writer;

    public static Reply.Error FullError(string reason) => new(BadRequestCodec.FullCode, BadRequestCodec.FullWords + reason);

    /// <summary>Parses the request, or returns the reason why it is rejected.</summary>
    public static bool TryRead(
        ClientProtocol.RunCommand request, TimeSpan now, [NotNullWhen(true)] out ReceivedCommand? received,
        [NotNullWhen(false)] out string? error) =>
        TryRead(request.Key, request.Invocation, now + request.Budget, BatchLimits.MaxKeys, out received, out error);

    /// <summary>Parses a part of a transaction. That of a script declares all keys that the script has used.</summary>
    public static bool TryRead(
        BucketKey routedBy, ReadOnlyMemory<byte> encoded, TimeSpan deadline, [NotNullWhen(true)] out ReceivedCommand? received,
        [NotNullWhen(false)] out string? error) =>
        TryRead(routedBy, encoded, deadline, BatchLimits.MaxUsedKeys, out received, out error);

    private static bool TryRead(
        BucketKey routedBy, ReadOnlyMemory<byte> encoded, TimeSpan deadline, int maxKeys,
        [NotNullWhen(true)] out ReceivedCommand? received, [NotNullWhen(false)] out string? error)
    {
        received = null;
        error = null;
        if (!InvocationCodec.TryRead(encoded, out var invocation)) error = "The command is damaged. Nothing was done.";
        else if (!CommandTable.TryParse(invocation, out var command, out var parseError)) error = parseError.Text;
        else if (KeysOf(command, invocation, routedBy, maxKeys) is { } keys)
            received = new ReceivedCommand(command, invocation, keys, deadline);
        else error = $"{invocation.Name} has too many keys, or a key is empty or too long. Nothing was done.";
        return received is not null;
    }

    /// <summary>Charges each evaluation to its <see cref="Ticket"/>, until the next or <see cref="ReleaseMemory"/>.</summary>
    public void ChargeTo(LeaderGate gate, ClientProtocol.RunCommand request, LeaderTicket? ticket)
    {
        _gate = gate;
        _ticket = ticket;
        ReplyLimit = request.ReplyLimit;
        _inputBytes = request.Invocation.Length;
        _budget = request.Budget;
        _isPart = request.Kind == InvocationKind.TransactionStep;
        _isInspection = request.IsInspection;
    }

    public void ReleaseMemory() => _ticket?.ReleaseWork();

    /// <summary>Releases its memory, and also what an evaluation that is still running will charge.</summary>
    public void Abandon()
    {
        Interlocked.Exchange(ref _isAbandoned, true);
        ReleaseMemory();
    }

    /// <summary>Keeps the charges of later evaluations again, after its log has taken it back from another member.</summary>
    public void Resume() => Volatile.Write(ref _isAbandoned, false);

    /// <summary>Hands over the charge of a large write whose client can wait. The caller must release it.</summary>
    public LeaderTicket? TakeLargeWrite() => _memory is { IsLargeWrite: true } && ReplyLimit > 0 ? Ticket.SplitOffWork() : null;

    /// <summary>Returns true if the command has never been evaluated. It then never will be. Any thread may call it.</summary>
    public bool TryWithdraw() =>
        Interlocked.CompareExchange(ref _progress, Progress.Withdrawn, Progress.Waiting) != Progress.Evaluated;

    /// <summary>Returns the result of a command that has changed nothing for lack of memory.</summary>
    private CommandResult Refusal(int needs) => ReplyLimit == 0
        ? Encoded(ResultOf(NoMemory))
        : new CommandResult(NoMemory, new ReplyShortage(needs, _isPart ? keys[0].Key.Memory : default).Encode(), Effects: null);

    /// <summary>Evaluates the command once.</summary>
    /// <param name="names">The command's <see cref="Keys"/>, followed by those that earlier evaluations have missed.</param>
    /// <param name="values">The value of each key. On return, the new value, or null if it is unchanged.</param>
    /// <param name="at">The command's other inputs, such as the time.</param>
    /// <param name="evaluation">The number of this evaluation, from 1.</param>
    public CommandResult Run(ReadOnlySpan<BucketKey> names, Span<KeyValue?> values, CommandContext at, int evaluation = 1)
    {
        try
        {
            return Evaluate(names, values, at, evaluation);
        }
        finally
        {
            // Its caller has given it up while it ran, and will not release what it has charged since.
            if (Volatile.Read(ref _isAbandoned)) ReleaseMemory();
        }
    }

    /// <summary>Whether the command would take some members of a collection for all of them.</summary>
    private bool WouldSeePart(ReadOnlySpan<KeyValue?> values, CommandContext at)
    {
        foreach (var value in values)
        {
            if (value is { IsPartlyRestored: true } part && !part.IsPast(at.ExpiryTime)) return !OnlyDeletes(command, Name);
        }
        return false;
    }

    private static bool OnlyDeletes(ParsedCommand parsed, string name) => parsed is Transaction all
        ? all.Commands.Any() && all.Commands.All(static step => OnlyDeletes(step.Command, step.Invocation.Name))
        : name is "DEL" or "UNLINK";

    private static bool StoresStagingKey(ReadOnlySpan<BucketKey> names, ReadOnlySpan<KeyValue?> changes)
    {
        for (var i = 0; i < names.Length; i++)
        {
            if (StagingKeys.Contains(names[i].Key.Span) && changes[i] is { Exists: true }) return true;
        }
        return false;
    }

    private CommandResult Evaluate(ReadOnlySpan<BucketKey> names, Span<KeyValue?> values, CommandContext at, int evaluation)
    {
        ReleaseMemory();
        _memory = null;
        for (var i = 0; i < names.Length; i++) _gate?.Memory.LargeValues.Record(names[i], values[i]!.Value.Bytes.Length);
        if (Interlocked.CompareExchange(ref _progress, Progress.Evaluated, Progress.Waiting) == Progress.Withdrawn)
        {
            values.Clear();
            return Encoded(ResultOf(TooLate));
        }
        if (WouldSeePart(values, at))
        {
            values.Clear();
            return Encoded(ResultOf(CommandErrors.PartlyRestored));
        }
        if (_gate is not null && command is not KeyCommand { ReadsMembers: false })
            at = at with { Work = new WorkBudget { Memory = MemoryAt(at) } };
        if (Use?.Recent is FrequentUse frequencies) at = at with { Frequencies = frequencies };
        var sizes = Use is null ? null : OnUsing(names, values);
        var result = command is KeyCommand one && !at.RecordsChanges
            ? ResultOf(Run(one, ref values[0], at))
            : RunTogether(names, values, at, evaluation);
        if (StoresStagingKey(names, values) && !IsOfRename)
        {
            values.Clear();
            return Encoded(ResultOf(StagingName));
        }
        if (sizes is not null && WhyFull(names, sizes, values) is { } full && result.MissingKeys.IsDefaultOrEmpty)
        {
            values.Clear();
            return Encoded(ResultOf(FullError(full)));
        }
        var size = CommandMemory.SizeOf(result.Reply);
        var written = 0L;
        foreach (ref var value in values) written += value is { } after ? after.Members?.TouchedBytes ?? after.Bytes.Length : 0;
        if (_gate is null || (_memory is null && size + written <= RequestMemory.MinRequestBytes)
            || MemoryAt(at).TryKeep(size, written, keys[0]))
        {
            for (var i = 0; i < names.Length; i++)
            {
                if (values[i] is { } changed) _gate?.Memory.LargeValues.Record(names[i], changed.Bytes.Length);
            }
            return Encoded(result, result.Reply is Reply.Bytes ? (int)size : 0);
        }
        values.Clear();
        ReleaseMemory();
        return _memory!.TooLarge is { } tooLarge ? Encoded(ResultOf(tooLarge)) : Refusal(_memory.Needs);
    }

    private static long SizeOf(BucketKey name, in KeyValue value) => FullBucketRule.SizeOf(name.Key.Length, value);

    /// <summary>Records the use of the keys. Returns their sizes, or null if the command only reads.</summary>
    private long[]? OnUsing(ReadOnlySpan<BucketKey> names, ReadOnlySpan<KeyValue?> values)
    {
        if (Use!.Reads is { } uses && !_isInspection && !KeyUseRule.IsInspection(command, Name))
        {
            foreach (var name in names) uses.Touch(name.Key);
        }
        if (command.IsRead) return null;
        var sizes = new long[names.Length];
        for (var i = 0; i < sizes.Length; i++) sizes[i] = SizeOf(names[i], values[i]!.Value);
        return sizes;
    }

    /// <summary>Records the changes. Returns the reason to refuse them, or null.</summary>
    private string? WhyFull(ReadOnlySpan<BucketKey> names, long[] before, ReadOnlySpan<KeyValue?> changes)
    {
        var growth = 0L;
        for (var i = 0; i < before.Length; i++)
        {
            if (changes[i] is not { } after) continue;
            growth += SizeOf(names[i], after) - before[i];
            Use!.OnChanged(names[i].Key);
        }
        if (Use!.OnGrowth(growth) is not { } full) return null;
        // The node that has evaluated a command on copies of its keys has judged it already.
        if (PatchKey.AreAllOfEvaluation(command)) return null;
        return FullBucketRule.NeedsRoom(command, invocation, _scriptNeedsRoom) ? full : null;
    }

    private CommandMemory MemoryAt(in CommandContext at) => _memory ??= new(Ticket, ReplyLimit, _inputBytes, at.Clock)
    {
        WriteBy = deadline - (_budget / 2), WritesToLog = WritesToLog,
    };

    private static CommandResult ResultOf(Reply reply, CommandEffects? effects = null) => new(reply, Answer: default, effects);

    private static CommandResult Encoded(in CommandResult result, int capacity = 0)
    {
        var bytes = new ArrayBufferWriter<byte>(Math.Max(32, capacity));
        ReplyCodec.Write(bytes, result.Reply);
        return result with { Answer = bytes.WrittenMemory };
    }

    private static Reply Run(KeyCommand one, ref KeyValue? values, CommandContext at)
    {
        var decision = one.Run(values!.Value, at);
        values = decision.Change?.After(values.Value);
        return decision.Answer;
    }

    private CommandResult RunTogether(ReadOnlySpan<BucketKey> names, Span<KeyValue?> values, CommandContext at, int evaluation)
    {
        // Each script has a time limit, but a batch may contain thousands of scripts, so check the deadline before each.
        var isLate = command is not KeyCommand && at.Clock?.Invoke() >= deadline;
        // A batch limits only the keys that it reads, and it does not read those of a recent evaluation again.
        if (evaluation > 1 && LoadedBytesOf(values) > BatchLimits.MaxRead)
        {
            values.Clear();
            return ResultOf(KeyLimits.TooMuchRead);
        }

        var first = keys[0];
        var all = new KeyValues { Undeclared = new UndeclaredKeys(first.Key.Memory), Work = at.Work ?? new WorkBudget() };
        all.EnsureCapacity(names.Length);
        for (var i = 0; i < names.Length; i++) all.Add(names[i].Key.Memory, values[i]!.Value);
        at = at with { Database = Databases.NumberOf(first.Bucket), ProcessorTime = ProcessorTime };
        var answer = isLate ? TooLate : all.Run(command, invocation, at);
        _scriptNeedsRoom = all.ScriptNeedsRoom;
        var missing = all.Undeclared.Missing;
        if (RefusalOf(all, evaluation) is { } refusal)
        {
            values.Clear();
            return ResultOf(refusal);
        }

        for (var i = 0; i < names.Length; i++) values[i] = all.ChangeOf(names[i].Key.Memory);
        return ResultOf(answer, all.EffectsOrNull) with
        {
            MissingKeys = [.. missing.Select(name => first with { Key = Key.Create(name) })],
        };
    }

    /// <summary>Returns the reply that replaces the result of an evaluation, or null.</summary>
    private static Reply.Error? RefusalOf(KeyValues all, int evaluation)
    {
        if (all.Undeclared.HasTooManyKeys) return KeyLimits.TooManyUsed;
        if (all.Undeclared.Missing.Count > 0) return evaluation >= UndeclaredKeys.MaxEvaluations ? KeyLimits.TooManyUsed : null;
        if (all.Undeclared.Elsewhere is { } elsewhere) return elsewhere;
        return all.HasTooManyChanges ? KeyLimits.TooManyChanged : null;
    }

    /// <summary>The pages of a large object are read on demand, and have their own limit.</summary>
    private static long LoadedBytesOf(ReadOnlySpan<KeyValue?> values)
    {
        var bytes = 0L;
        foreach (var value in values)
            bytes += value!.Value.Members is { Cells.IsLarge: false } small ? small.Bytes : value.Value.Bytes.Length;
        return bytes;
    }

    private static BucketKey[]? KeysOf(ParsedCommand command, Invocation invocation, BucketKey first, int maxKeys)
    {
        if (command is KeyCommand) return [first];
        var keys = new List<BucketKey>();
        foreach (var name in command.KeysIn(invocation).Prepend(first.Key.Memory).Distinct(BytesComparer.Instance))
        {
            if (keys.Count == maxKeys || !Key.TryCreate(name, out var key, out _)) return null;
            keys.Add(first with { Key = key });
        }
        return [.. keys];
    }
}
