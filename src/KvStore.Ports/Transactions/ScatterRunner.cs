using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Ports.Transactions;

/// <summary>
/// Runs a group of commands such as MSET, DEL and EXISTS as one transaction at the leaders of their keys. No stored value is
/// copied to this node. Thread-safe.
/// <para>Invariant: only a transaction that has certainly changed nothing, and that no later command has followed, is
/// repeated.</para>
/// </summary>
internal sealed class ScatterRunner(KeyValueGateway gateway, Func<Ring> ring) : ILaneRunner
{
    /// <summary>Larger commands gain little from sharing a transaction, and could exceed its limits together.</summary>
    private const int MaxSharedBytes = 1024 * 1024;

    public async Task<List<Outcome<Reply>>> Run(List<LaneCall> calls, Action extend)
    {
        var group = calls.GetRange(0, CountThatFit(calls));
        var current = ring();
        var bucket = current.Buckets.Find(group[0].Bucket.Name) ?? group[0].Bucket;
        PartitionId PartitionOf(ReadOnlyMemory<byte> key) => current.PartitionOf(bucket.TokenOf(Key.Create(key)));
        var commands = new SplitTransaction([], StepsOf(group), PartitionOf);
        foreach (var call in group)
            call.Origin?.Partitions = group.Count == 1 ? commands.PartCount : call.LikelyKeys.DistinctBy(PartitionOf).Count();

        // A client that does not read its replies gets no memory, and would hold up the lane.
        ReplyMemory.Current = group[0].Memory?.WaitingAtMost(gateway.Memory.MaxWait, gateway.Time);
        var onlyReads = group.TrueForAll(static call => !CommandTable.Find(call.Invocation.Name)!.IsWrite);
        if (onlyReads && await TryRead(bucket, group, PartitionOf) is { } read)
            return OutcomesOf(group, read, mayRepeat: true);
        group[0].RunsLong = commands.KeyCount > BatchLimits.MaxKeys;
        var isPlaced = false;
        var runner = new CrossPartitionRunner(gateway) { IsInspection = IsInspection(group), TryPlace = TryPlace };
        var outcome = await runner.Run(bucket, commands, CancellationToken.None);
        return OutcomesOf(group, outcome, mayRepeat: !isPlaced);

        bool TryPlace()
        {
            foreach (var call in group) isPlaced |= call.Origin?.TryPlace?.Invoke() == true;
            return isPlaced;
        }
    }

    /// <summary>Such a call runs alone.</summary>
    private static bool IsInspection(List<LaneCall> group) => group[0].Origin is { IsInspection: true };

    private static int CountThatFit(List<LaneCall> calls)
    {
        var arguments = 0L;
        var bytes = 0L;
        for (var i = 0; i < calls.Count; i++)
        {
            arguments += calls[i].Invocation.Arguments.Count;
            bytes += InvocationCodec.MaxSize(calls[i].Invocation);
            if (arguments > BatchLimits.MaxKeys || bytes > MaxSharedBytes) return Math.Max(1, i);
        }
        return calls.Count;
    }

    private static List<(Invocation, ParsedCommand?)> StepsOf(List<LaneCall> group) =>
        group.ConvertAll(static call => (call.Invocation, (ParsedCommand?)call.Command));

    private static List<Outcome<Reply>> OutcomesOf(List<LaneCall> group, Outcome<Reply> outcome, bool mayRepeat)
    {
        if (outcome.TryGet(out var reply, out _) && reply is Reply.List replies)
            return [.. replies.Items.Select(static own => new Outcome<Reply>(own))];
        var isFinal = !mayRepeat || group.Count == 1 || outcome.Problem is { Code: "UNKNOWN" };
        if (isFinal) return [.. Enumerable.Repeat(outcome, group.Count)];

        // A limit or an unavailable partition may concern only one call, so each then gets its own transaction.
        foreach (var call in group) call.RunsAlone = true;
        return [];
    }

    /// <summary>
    /// Reads the keys' marks, and then runs the commands on condition that no mark has changed. All replies thus hold at the
    /// moment between the two rounds, and nothing is stored. Returns null if a writer has interfered.
    /// </summary>
    private async Task<Outcome<Reply>?> TryRead(
        BucketDefinition bucket, List<LaneCall> group, Func<ReadOnlyMemory<byte>, PartitionId> partitionOf)
    {
        var keys = group.SelectMany(static call => call.LikelyKeys).Distinct(BytesComparer.Instance).ToList();
        var transaction = new OpenTransaction(gateway) { IsInspection = IsInspection(group) };
        var marks = Transaction.Parse(new Arguments(Transaction.Of([], keys.Select(ReadMark.Of)))).Split(partitionOf);
        var result = await transaction.Read(CrossPartitionRunner.PartsOf(bucket, marks));
        if (result.Replies is { } marked)
        {
            List<WatchedKey> watched = [.. keys.Zip(marks.Gather(marked).Items, ReadMark.Watch)];
            var commands = new SplitTransaction(watched, StepsOf(group), partitionOf);
            result = await transaction.Commit([], CrossPartitionRunner.PartsOf(bucket, commands));
            if (result.Replies is { } replies) return new Outcome<Reply>(commands.Gather(replies));
        }

        if (result.Problem is null) return null;
        return result.ToFailure();
    }
}
