using KvStore.Commands;
using KvStore.Core.Identity;
using KvStore.Listeners.Keys;

namespace KvStore.Listeners.Resp.Commands;

/// <summary>
/// Runs a <see cref="ScatterCommand"/>, such as MGET or DEL. Colocated keys are processed atomically. Other keys are processed
/// concurrently and independently: if one write fails, the others remain applied, and the error says how many. Reads limit their
/// concurrency so that the values fit in memory.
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

    private static readonly Problem OverBudget = Problem.Wrong(
        $"the values together have more than {RespLimits.MaxReplyBytes} bytes, which is too much for one reply; "
        + "nothing was changed. Ask for fewer keys at a time.");

    public static async Task<Outcome<Reply>> Run(
        KeyAccess keys, RespRequest request, ScatterCommand command, Invocation invocation)
    {
        var definition = CommandTable.Find(invocation.Name)!;
        if (definition.Keys.CountOf(invocation.Arguments.Count) > 1
            && await keys.RunTogether(request, command, invocation) is var atomic && IsFinal(atomic, definition.IsWrite))
            return atomic;
        return await (definition.IsWrite
            ? Write(keys, command, request, definition.Has(CommandFlags.Stores) ? "set" : "deleted")
            : Read(keys, command, request));
    }

    /// <summary>
    /// Returns false if the atomic attempt did nothing because the keys are not colocated, too many or too large. A read is also
    /// retried if the leader was lost, because the other primaries can still serve it.
    /// </summary>
    private static bool IsFinal(Outcome<Reply> atomic, bool isWrite) => atomic.TryGet(out var reply, out var problem)
        ? reply is not Reply.Error { Code: "ERR" }
        : isWrite && problem.Code is not ("ERR" or "CROSSSLOT");

    private static async Task<Outcome<Reply>> Read(KeyAccess keys, ScatterCommand command, RespRequest request)
    {
        var replies = new List<Reply>();
        long bytes = 0;
        using var parts = command.Parts.GetEnumerator();
        while (await Window(parts, Room(keys, bytes), part => Run(keys, request, part)) is { Length: > 0 } reads)
        {
            foreach (var read in reads)
            {
                if (!Checked(read).TryGet(out var reply, out var problem)) return problem;
                replies.Add(reply);
                bytes += reply is Reply.Bytes value ? value.Value.Length : 0;
            }
            if (bytes > RespLimits.MaxReplyBytes) return OverBudget;
        }
        return command.Gather(replies);
    }

    /// <summary>Validates all keys and values, then writes them. For a repeated key, the last value wins.</summary>
    private static async Task<Outcome<Reply>> Write(KeyAccess keys, ScatterCommand command, RespRequest request, string what)
    {
        var wanted = new Dictionary<BucketKey, (IKeySpace Space, KeyCommand Command, Invocation Part)>();
        foreach (var part in command.Parts)
        {
            if (!keys.Find(request, part.Arguments[0]).TryGet(out var target, out var problem)) return problem;
            if (part.Arguments.Count > 1 && keys.TooLarge(part.Arguments[1].Length) is { } tooLarge)
                return new Problem(tooLarge.Code, tooLarge.Text);
            wanted[target.Key] = (target.Space, Parse(part), part);
        }
        var ends = new List<Outcome<Reply>>(wanted.Count);
        var window = wanted.Values.First().Command.Access == AccessMode.Writes ? WriteWindow : Room(keys, taken: 0);
        using var targets = wanted.AsEnumerable().GetEnumerator();
        while (await Window(targets, window, target => Run(target.Key, target.Value, request)) is { Length: > 0 } some)
            ends.AddRange(some);

        var replies = new List<Reply>(ends.Count);
        var failures = new List<Problem>();
        foreach (var end in ends)
        {
            if (Checked(end).TryGet(out var reply, out var problem)) replies.Add(reply);
            else failures.Add(problem);
        }
        if (failures.Count == 0) return command.Gather(replies);
        var changed = replies.Count(reply => reply != Reply.Zero);
        if (wanted.Count == 1 || (changed == 0 && !failures.Exists(failure => failure.Code == "UNKNOWN"))) return failures[0];
        return InPart(failures, $"{changed} of {wanted.Count} keys were {what}", wanted.Values.First().Space is StrongKeys);
    }

    private static Task<Outcome<Reply>> Run(
        BucketKey key, (IKeySpace Space, KeyCommand Command, Invocation Part) wanted, RespRequest request) =>
        wanted.Space.Run(key, wanted.Command, wanted.Part, request.Cancelled);

    private static async Task<Outcome<Reply>> Run(KeyAccess keys, RespRequest request, Invocation part) =>
        keys.Find(request, part.Arguments[0]).TryGet(out var target, out var problem)
            ? await target.Space.Run(target.Key, Parse(part), part, request.Cancelled)
            : problem;

    /// <summary>Parses one part of a command. The parts of a valid command are always valid.</summary>
    private static KeyCommand Parse(Invocation part) => CommandTable.TryParse(part, out var command, out var wrong)
        ? (KeyCommand)command
        : throw new InvalidOperationException($"A part of a command is invalid: {wrong.Text}");

    /// <summary>Returns the number of keys to read concurrently, given the bytes already read.</summary>
    private static int Room(KeyAccess keys, long taken) =>
        (int)Math.Clamp((RespLimits.MaxReplyBytes - taken) / keys.Spaces.Gateway.Memory.ValueSizes.Bytes, 1, MaxWindow);

    /// <summary>Runs the next items concurrently. An empty result means that none are left.</summary>
    private static Task<TResult[]> Window<T, TResult>(IEnumerator<T> of, int count, Func<T, Task<TResult>> work)
    {
        var started = new List<Task<TResult>>();
        while (started.Count < count && of.MoveNext()) started.Add(work(of.Current));
        return Task.WhenAll(started);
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
