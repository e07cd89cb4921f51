using KvStore.Core.Identity;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Redis.Commands;

namespace KvStore.Redis.Server.Ordering;

/// <summary>
/// Sends consecutive commands on one key to its leader together, instead of each waiting for the sync of the one before.
/// <para>Invariant: they take effect, and finish, in order.</para>
/// </summary>
internal sealed class SharedRequests(List<QueuedCommand> commands, SequenceRunner sequences, TimeProvider time)
{
    /// <summary>The size of a request's arguments. A larger one would wait for admission as a large request.</summary>
    private const int MaxBytes = 32 * 1024;

    /// <summary>Leaders run only as many commands as have small replies, so sending many more than last time is wasted.</summary>
    private int _maxCount = int.MaxValue;

    /// <param name="earlier">The end of the commands that the first one must follow, or null.</param>
    public async Task RunAfter(Task? earlier)
    {
        if (earlier is not null) await earlier;
        var runsAloneUpTo = 0;
        for (var next = 0; next < commands.Count;)
        {
            var first = commands[next];
            var shared = next < runsAloneUpTo ? [] : SharedFrom(next);
            if (shared.Count > 1) await RunTogether(next, shared);
            if (!first.Command.IsFinished)
            {
                // Each gets the result that it would have had without the others.
                runsAloneUpTo = Math.Max(runsAloneUpTo, next + shared.Count);
                first.Execute();
                await first.Command.End;
            }

            while (next < commands.Count && commands[next].Command.IsFinished) next++;
        }
    }

    /// <summary>Returns the commands from an index on that can share a request.</summary>
    private List<Invocation> SharedFrom(int index)
    {
        List<Invocation> shared = [];
        if (!Key.TryCreate(commands[index].Request.Arguments[0], out _, out _)) return shared;
        var bytes = 0L;
        foreach (var command in commands.Skip(index).Take(_maxCount))
        {
            bytes += command.Command.ArgumentBytes;
            if (bytes > MaxBytes || !command.Info.MayShareRequest!(command.Request)) break;
            shared.Add(new Invocation(command.Request.Name, command.Request.Arguments));
        }

        return shared;
    }

    /// <summary>Finishes the commands that have an outcome.</summary>
    private async Task RunTogether(int index, List<Invocation> shared)
    {
        var first = commands[index];

        // Only the first command can have a large reply.
        ReplyMemory.Current = first.Command.Memory;
        try
        {
            var key = new BucketKey(first.Request.Bucket, Key.Create(first.Request.Arguments[0]));
            var outcomes = await sequences.Run(key, shared);
            _maxCount = 2 * Math.Max(1, outcomes.Count);
            var now = time.GetTimestamp();
            for (var i = 0; i < outcomes.Count; i++) commands[index + i].Command.OnOutcome(outcomes[i], now);
        }
        catch (Exception failure)
        {
            // Any of them may have run, and must not run again.
            foreach (var command in commands.GetRange(index, shared.Count))
            {
                if (!command.Command.IsFinished) command.Command.OnFailure(failure);
            }
        }
    }
}
