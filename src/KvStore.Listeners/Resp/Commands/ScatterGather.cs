using KvStore.Commands;
using KvStore.Listeners.Keys;
using KvStore.Listeners.Requests;

namespace KvStore.Listeners.Resp.Commands;

/// <summary>
/// Runs a <see cref="ScatterCommand"/>, such as MGET or DEL. Colocated keys, and any keys of a strong bucket, are processed
/// atomically within the limits of a transaction. Other keys are processed concurrently and independently: if one write fails,
/// the others remain applied, and the error says how many. Reads limit their concurrency so that the values fit in memory.
/// </summary>
internal static class ScatterGather
{
    /// <summary>The maximum number of keys that are read concurrently.</summary>
    private const int MaxWindow = 64;

    /// <summary>
    /// The number of keys that are written concurrently; their values are already in memory. It is a fraction of the node's
    /// <c>requests-in-flight</c>.
    /// </summary>
    private const int WriteWindow = 256;

    /// <summary>A window ends once its values have this size, which bounds their copies in records and messages.</summary>
    public const int WindowBytes = 4 * 1024 * 1024;

    /// <summary>The memory of one value in the reply, beside its bytes.</summary>
    private const int PartBytes = 48;

    private static readonly Problem OverBudget = Problem.Wrong(
        $"the values together have more than {RespLimits.MaxReplyBytes} bytes, which is too much for one reply; "
        + "nothing was changed. Ask for fewer keys at a time.");

    public static async Task<Outcome<Reply>> Run(
        KeyAccess keys, RespRequest request, ScatterCommand command, Invocation invocation)
    {
        var definition = CommandTable.Find(invocation.Name)!;
        if (definition.Keys.CountOf(invocation.Arguments.Count) > 1)
        {
            var isStrong = keys.Spaces.Of(request.Bucket).TryGet(out var space, out _) && space is StrongKeys;
            var atomic = await keys.RunTogether(request, command, invocation);
            if (IsFinal(atomic, failureIsFinal: definition.IsWrite || isStrong)) return atomic;
        }
        return await (definition.IsWrite
            ? Write(keys, command, request, definition.Has(CommandFlags.Stores) ? "set" : "deleted")
            : Read(keys, command, request));
    }

    /// <summary>
    /// Returns false if the atomic attempt did nothing because the keys are not colocated, too many or too large. A read of an
    /// available bucket is also retried if the leader was lost, because the other primaries can still serve it.
    /// </summary>
    private static bool IsFinal(Outcome<Reply> atomic, bool failureIsFinal) => atomic.TryGet(out var reply, out var problem)
        ? reply is not Reply.Error { Code: "ERR" }
        : failureIsFinal && problem.Code is not ("ERR" or "CROSSSLOT");

    private static async Task<Outcome<Reply>> Read(KeyAccess keys, ScatterCommand command, RespRequest request)
    {
        var (replies, bytes) = (new List<Reply>(), 0L);
        using var parts = command.Parts.GetEnumerator();
        while (await Window(keys, replies.Count > 0, parts, MaxWindow, _ => 0, ReadPart).WaitAsync(request.Cancelled)
            is { Length: > 0 } reads)
        {
            if (bytes > RespLimits.MaxReplyBytes) return OverBudget;
            foreach (var read in reads)
            {
                if (!Checked(read).TryGet(out var reply, out var problem)) return problem;
                replies.Add(reply);
            }
            if (request.Memory is { } memory && !await memory.Hold(bytes + ((long)PartBytes * replies.Count)))
                return ReplyMemory.Busy;
        }
        return command.Gather(replies);

        async Task<Outcome<Reply>> ReadPart(Invocation part)
        {
            var read = await Run(keys, request, part);
            if (!read.TryGet(out var reply, out _) || Interlocked.Add(ref bytes, SizeOf(reply)) <= RespLimits.MaxReplyBytes)
                return read;
            // The rest of the window need not be read.
            request.Memory?.Close();
            return OverBudget;
        }
    }

    /// <summary>Validates all keys and values, then writes them. For a repeated key, the last value wins.</summary>
    private static async Task<Outcome<Reply>> Write(KeyAccess keys, ScatterCommand command, RespRequest request, string what)
    {
        var (count, isStrong) = (0, false);
        foreach (var part in command.Parts)
        {
            if (!keys.Find(request, part.Arguments[0]).TryGet(out var target, out var problem)) return problem;
            if (keys.TooLarge(ValueBytes(part)) is { } tooLarge) return new Problem(tooLarge.Code, tooLarge.Text);
            (count, isStrong) = (count + 1, target.Space is StrongKeys);
        }
        var last = LastParts(request.Arguments, count);
        var (replies, failures) = (new List<Reply>(last.Count), new List<Problem>());
        var window = Parse(command.Parts.First()).Access == AccessMode.Writes ? WriteWindow : MaxWindow;
        using var parts = command.Parts.Where((_, at) => last.TryGetValue(at, out var kept) && kept == at).GetEnumerator();
        while (await Window(keys, replies.Count + failures.Count > 0, parts, window, ValueBytes, part => Run(keys, request, part))
            .WaitAsync(request.Cancelled) is { Length: > 0 } ends)
        {
            // There may be a million, so equal results share one object.
            foreach (var end in ends)
            {
                if (Checked(end).TryGet(out var reply, out var problem))
                    replies.Add(replies.Count > 0 && replies[^1] == reply ? replies[^1] : reply);
                else failures.Add(failures.Count > 0 && failures[^1].Code == problem.Code ? failures[^1] : problem);
            }
        }
        if (failures.Count == 0) return command.Gather(replies);
        var changed = replies.Count(reply => reply != Reply.Zero);
        if (last.Count == 1 || (changed == 0 && !failures.Exists(failure => failure.Code == "UNKNOWN"))) return failures[0];
        return InPart(failures, $"{changed} of {last.Count} keys were {what}", isStrong);
    }

    /// <summary>Returns the position of each key's last part. Positions are equal if their keys are.</summary>
    private static HashSet<int> LastParts(IReadOnlyList<ReadOnlyMemory<byte>> arguments, int parts)
    {
        var step = arguments.Count / parts;
        var last = new HashSet<int>(parts, EqualityComparer<int>.Create(
            (one, other) => BytesComparer.Instance.Equals(arguments[one * step], arguments[other * step]),
            at => BytesComparer.Instance.GetHashCode(arguments[at * step])));
        for (var at = parts - 1; at >= 0; at--) last.Add(at);
        return last;
    }

    private static long ValueBytes(Invocation part) => part.Arguments.Count > 1 ? part.Arguments[1].Length : 0;

    private static long SizeOf(Reply reply) => reply is Reply.Bytes value ? value.Value.Length : 0;

    /// <summary>Starts a part. The task does not end when the client leaves: its window waits for that once.</summary>
    private static Task<Outcome<Reply>> Run(KeyAccess keys, RespRequest request, Invocation part)
    {
        if (!keys.Find(request, part.Arguments[0]).TryGet(out var target, out var problem))
            return Task.FromResult<Outcome<Reply>>(problem);
        var caller = new AwaitingCaller();
        var isStarted = KeyAccess.TryStartSet(target.Space, target.Key, part, caller, request.Cancelled);
        if (!isStarted) target.Space.Start(target.Key, Parse(part), part, caller, request.Cancelled);
        return caller.Task;
    }

    /// <summary>Parses one part of a command. The parts of a valid command are always valid.</summary>
    private static KeyCommand Parse(Invocation part) => CommandTable.TryParse(part, out var command, out var wrong)
        ? (KeyCommand)command
        : throw new InvalidOperationException($"A part of a command is invalid: {wrong.Text}");

    /// <summary>Runs the next parts concurrently. An empty result means that none are left.</summary>
    private static async Task<Outcome<Reply>[]> Window(
        KeyAccess keys, bool needsTurn, IEnumerator<Invocation> parts, int count, Func<Invocation, long> sizeOf,
        Func<Invocation, Task<Outcome<Reply>>> run)
    {
        var window = new List<Invocation>();
        for (var bytes = 0L; window.Count < count && bytes < WindowBytes && parts.MoveNext(); bytes += sizeOf(parts.Current))
            window.Add(parts.Current);
        if (needsTurn && window.Count > 0) await keys.Spaces.Gateway.NextWindow(window.Count);
        return await Task.WhenAll(window.Select(run));
    }

    /// <summary>A leader can refuse a part with an error reply, which must not be gathered as a result.</summary>
    private static Outcome<Reply> Checked(Outcome<Reply> part) =>
        part.TryGet(out var reply, out _) && reply is Reply.Error error && ScatterCommand.IsFatal(error)
            ? new Problem(error.Code, error.Text)
            : part;

    /// <summary>Returns the problem of a write that has changed some keys, or may have. Only UNKNOWN allows for that.</summary>
    private static Problem InPart(List<Problem> failures, string done, bool isStrong)
    {
        var (cause, unknown) = (failures[0].Cause, failures.Count(failure => failure.Code == "UNKNOWN"));
        var advice = isStrong || failures.Exists(failure => failure.Code is not ("TRYAGAIN" or "BUSY" or "UNKNOWN"))
            ? "read the key to find out"
            : "writing it again is safe";
        return new Problem("UNKNOWN", $"{cause}; {done}{(unknown > 0 ? $", and {unknown} more may be" : "")}: {advice}");
    }
}
