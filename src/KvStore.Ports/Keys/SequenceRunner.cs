using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.RollingUpgrade;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Ports.Keys;

/// <summary>Sends consecutive commands on one key to its leader as a <see cref="CommandSequence"/>. Thread-safe.</summary>
internal sealed class SequenceRunner(KeyValueGateway gateway, Func<Ring> ring)
{
    public bool MayShare(BucketName bucket, Invocation command)
    {
        var current = ring();
        if (!Version7.RunsSequences(current.Level) || current.Buckets.Find(bucket) is not { } definition) return false;

        // A leader applies a default time to live after each request, so a TTL behind a SET would not see it.
        var ignoresExpiry = command is { Name: "GET" } or { Name: "SET", Arguments.Count: 2 };
        return definition.DefaultTtl is null || ignoresExpiry;
    }

    /// <summary>
    /// Returns the outcomes of the first commands. There are none if nothing was done, for a reason that may concern only one of
    /// them, such as a full disk or a missing majority.
    /// </summary>
    public async Task<IReadOnlyList<Outcome<Reply>>> Run(BucketKey key, List<Invocation> commands)
    {
        var onlyReads = commands.TrueForAll(static command => CommandTable.Find(command.Name)!.Has(CommandFlags.Reads));
        var caller = new AwaitingCaller();
        var sequence = CommandSequence.Of(key.Key.Memory, commands);
        gateway.Send(key, sequence, new LeaderRequest(caller, onlyReads), CancellationToken.None);
        var outcome = await caller.Task;
        if (outcome.TryGet(out var reply, out var problem))
            return reply is Reply.List replies ? [.. replies.Items.Select(static own => new Outcome<Reply>(own))] : [];
        return problem.Code == "UNKNOWN" ? [.. Enumerable.Repeat(outcome, commands.Count)] : [];
    }
}
