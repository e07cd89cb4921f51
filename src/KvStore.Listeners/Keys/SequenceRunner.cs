using KvStore.Commands;
using KvStore.Commands.Transactions;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.RollingUpgrade;

namespace KvStore.Listeners.Keys;

/// <summary>Sends consecutive commands on one key to its leader as a <see cref="CommandSequence"/>. Thread-safe.</summary>
internal sealed class SequenceRunner(KeyValueGateway gateway, Func<Ring> ring)
{
    /// <summary>A leader applies a default time to live after each request, so a TTL behind a SET would not see it.</summary>
    public bool MayRunIn(BucketName bucket)
    {
        var current = ring();
        return Version7.RunsSequences(current.Level) && current.Buckets.Find(bucket) is { DefaultTtl: null };
    }

    /// <summary>
    /// Returns the outcomes of the first commands. There are none if nothing was done, for a reason that may concern only one of
    /// them, such as a full disk or a missing majority.
    /// </summary>
    public async Task<IReadOnlyList<Outcome<Reply>>> Run(BucketKey key, List<Invocation> commands, CancellationToken cancelled)
    {
        var onlyReads = commands.TrueForAll(static command => CommandTable.Find(command.Name)!.Has(CommandFlags.Reads));
        var caller = new AwaitingCaller();
        gateway.Send(key, CommandSequence.Of(key.Key.Memory, commands), new LeaderRequest(caller, onlyReads), cancelled);
        var outcome = await caller.Task;
        if (outcome.TryGet(out var reply, out var problem))
            return reply is Reply.List replies ? [.. replies.Items.Select(static own => new Outcome<Reply>(own))] : [];
        return problem.Code == "UNKNOWN" ? [.. Enumerable.Repeat(outcome, commands.Count)] : [];
    }
}
