using KvStore.Commands;
using KvStore.Core.Identity;
using KvStore.Listeners.Keys;
using KvStore.Listeners.Requests;

namespace KvStore.Listeners.Resp;

/// <summary>
/// The commands of one connection that wait for an earlier one on their key. When that has finished, they go to the key's leader
/// together, instead of each waiting for the sync of the one before. The connection's reader adds to it until then.
/// <para>Invariant: its commands take effect, and finish, in the order in which they were added.</para>
/// </summary>
internal sealed class WaitingCommands(SequenceRunner sequences, ConnectionTurns turns, TimeProvider time)
{
    /// <summary>The size of a request's arguments. A larger one would wait for admission as a large request.</summary>
    private const int MaxBytes = 32 * 1024;

    private readonly Lock _lock = new();
    private readonly List<Entry> _entries = [];
    private bool _hasBegun;

    /// <summary>Leaders run only as many commands as have small replies, so sending many more than last time is wasted.</summary>
    private int _maxCount = int.MaxValue;

    /// <summary>Returns false if the commands have begun to run.</summary>
    public bool TryAdd(PipelinedCommand command, RespCommandInfo info, in RespRequest request)
    {
        lock (_lock)
        {
            if (!_hasBegun) _entries.Add(new Entry(command, info, request));
            return !_hasBegun;
        }
    }

    /// <param name="earlier">The end of the commands that the first one must follow.</param>
    /// <param name="isSingle">Whether the first one is admitted as a single request.</param>
    public async Task RunAfter(Task earlier, bool isSingle)
    {
        await earlier;
        lock (_lock) _hasBegun = true;
        var runsAloneUpTo = 0;
        for (var next = 0; next < _entries.Count;)
        {
            var first = _entries[next];
            if (await turns.AwaitTurn(first.Command, first.Request, cost: 1, isSingle))
            {
                var shared = next < runsAloneUpTo ? [] : SharedFrom(next);
                if (shared.Count > 1) await RunTogether(next, shared);
                if (!first.Command.IsFinished)
                {
                    // Each gets the result that it would have had without the others.
                    runsAloneUpTo = Math.Max(runsAloneUpTo, next + shared.Count);
                    first.Command.Execute(first.Info, first.Request);
                    await first.Command.End;
                }
            }
            while (next < _entries.Count && _entries[next].Command.IsFinished) _entries[next++] = default;
        }
    }

    /// <summary>Returns the commands from an index on that can share a request.</summary>
    private List<Invocation> SharedFrom(int index)
    {
        var first = _entries[index].Request;
        List<Invocation> shared = [];
        if (!sequences.MayRunIn(first.Bucket) || !Key.TryCreate(first.Arguments[0], out _, out _)) return shared;
        var bytes = 0L;
        foreach (var (command, info, request) in _entries.Skip(index).Take(_maxCount))
        {
            bytes += command.ArgumentBytes;
            if (bytes > MaxBytes || !info.MayShareRequest!(request)) break;
            shared.Add(new Invocation(request.Name, request.Arguments));
        }
        return shared;
    }

    /// <summary>Finishes the commands that have an outcome.</summary>
    private async Task RunTogether(int index, List<Invocation> shared)
    {
        var (first, _, request) = _entries[index];

        // Only the first command can have a large reply.
        ReplyMemory.Current = first.Memory;
        try
        {
            var key = new BucketKey(request.Bucket, Key.Create(request.Arguments[0]));
            var outcomes = await sequences.Run(key, shared, request.Cancelled);
            _maxCount = 2 * Math.Max(1, outcomes.Count);
            var now = time.GetTimestamp();
            for (var i = 0; i < outcomes.Count; i++) _entries[index + i].Command.OnOutcome(outcomes[i], now);
        }
        catch (Exception failure)
        {
            // Any of them may have run, and must not run again.
            foreach (var entry in _entries.GetRange(index, shared.Count))
            {
                if (!entry.Command.IsFinished) entry.Command.OnFailure(failure);
            }
        }
    }

    private readonly record struct Entry(PipelinedCommand Command, RespCommandInfo Info, RespRequest Request);
}
