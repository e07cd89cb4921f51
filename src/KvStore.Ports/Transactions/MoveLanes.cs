using KvStore.Core.Buckets;
using KvStore.Core.Elections;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.Transactions;
using KvStore.Ports.Keys;
using KvStore.Ports.Requests;
using KvStore.Ports.Runtime;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Ports.Transactions;

/// <summary>
/// Commits moves within one partition through a log. As an ordinary command, a move with an unknown outcome could be on one
/// primary only, and appear after the others have moved the element again. The moves of this node that have a common source share
/// a <em>lane</em>, which runs all that are waiting as one transaction. Thread-safe.
/// <para>Invariant: only a move that has certainly changed nothing is repeated.</para>
/// </summary>
internal sealed class MoveLanes(KeyValueGateway gateway)
{
    /// <summary>The maximum number of moves in one transaction.</summary>
    private const int MaxGroup = 64;

    private static readonly Problem TooLate = new(
        "TRYAGAIN", "the command timed out behind earlier commands; nothing was changed, try again");

    /// <summary>How long a lane waits for the next moves of the clients that it has just answered.</summary>
    private static readonly TimeSpan MaxLinger = TimeSpan.FromMilliseconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<BucketKey, Lane> _lanes = [];

    /// <summary>
    /// Whether a move of colocated keys needs a log. A strong bucket has one already. Without terms, either every primary takes
    /// part in each write, or the bucket's quorum allows two leaders, which a log cannot make up for.
    /// </summary>
    public static bool IsNeeded(Ring ring, BucketDefinition bucket, BucketKey source) =>
        !bucket.IsStrong && Mandate.IsRequired(ring, ring.PreferenceList(source, bucket.Quorum.N), bucket.Quorum);

    public Task<Outcome<Reply>> Run(BucketKey source, Invocation move)
    {
        var call = new Call(ListMove.Of(move)?.Whole ?? move, gateway.Time.GetTimestamp());
        bool isIdle;
        TaskCompletionSource? gathered;
        lock (_lock)
        {
            isIdle = !_lanes.ContainsKey(source);
            if (isIdle) _lanes[source] = new Lane();
            var lane = _lanes[source];
            lane.Calls.Enqueue(call);
            gathered = lane.Calls.Count >= lane.Expected ? lane.Gathered : null;
        }
        if (isIdle) _ = Drain(source);
        gathered?.TrySetResult();
        return call.Task;
    }

    private static void Answer(List<Call> group, Outcome<Reply> outcome)
    {
        foreach (var call in group) call.SetResult(outcome);
    }

    private async Task Drain(BucketKey source)
    {
        var mayBeEmpty = true;
        for (var group = Take(source); group.Count > 0; group = Take(source))
        {
            try
            {
                mayBeEmpty = await RunGroup(source, group, mayBeEmpty);
                if (!mayBeEmpty) await Linger(source);
            }
            catch (Exception failure)
            {
                foreach (var call in group) call.TrySetException(failure);
            }
        }
    }

    /// <summary>
    /// Call it before a group is answered. Its clients would just miss the next transaction, so the lane waits for them, unless
    /// that would delay more clients than it helps.
    /// </summary>
    private void ExpectReturnOf(BucketKey source, int clients)
    {
        lock (_lock)
        {
            var lane = _lanes[source];
            var waiting = lane.Calls.Count;
            lane.Expected = clients < waiting ? 0 : Math.Min(MaxGroup, waiting + clients);
        }
    }

    private async Task Linger(BucketKey source)
    {
        var gathered = new TaskCompletionSource();
        lock (_lock)
        {
            var lane = _lanes[source];
            if (lane.Calls.Count >= lane.Expected) return;
            lane.Gathered = gathered;
        }
        await gathered.Task.WaitAsync(MaxLinger, gateway.Time).IgnoringFailure();
    }

    /// <summary>Removes the next group from a lane. If there is none, it removes the lane.</summary>
    private List<Call> Take(BucketKey source)
    {
        lock (_lock)
        {
            var lane = _lanes[source];
            var group = new List<Call>();
            while (group.Count < MaxGroup && lane.Calls.Count > 0) group.Add(lane.Calls.Dequeue());
            if (group.Count == 0) _lanes.Remove(source);
            return group;
        }
    }

    /// <summary>Answers the calls, and returns whether the source may be empty afterwards.</summary>
    private async Task<bool> RunGroup(BucketKey source, List<Call> calls, bool mayBeEmpty)
    {
        var byLateness = calls.ToLookup(call => gateway.Time.GetElapsedTime(call.ArrivedAt) >= gateway.MaxBudget);
        Answer([.. byLateness[true]], TooLate);
        List<Call> group = [.. byLateness[false]];
        if (group.Count == 0) return true;

        // A client that does not read its replies gets no memory, and would hold up the lane.
        ReplyMemory.Current = group[0].Memory?.WaitingAtMost(gateway.Memory.MaxWait, gateway.Time);
        // Workers poll empty queues, which must cost no write.
        var mayFindNothing = mayBeEmpty && group.TrueForAll(static call => call.Move.Name == "LMOVE");
        if (mayFindNothing && await IsEmpty(source))
        {
            Answer(group, Reply.None);
            return true;
        }

        var commands = InvocationCodec.Encode(Transaction.Of([], group.Select(static call => call.Move)));
        var result = await new OpenTransaction(gateway).Run([new TransactionPart(source, commands)], CancellationToken.None);
        if (result.Replies is [var replies])
        {
            ExpectReturnOf(source, group.Count);
            foreach (var (call, reply) in group.Zip(replies.Items)) call.SetResult(reply);
            return replies.Items[^1] is not Reply.Bytes;
        }

        // A limit may concern only one move, so each then gets its own transaction.
        var failure = result.ToFailure();
        if (group.Count == 1 || failure.Problem is { Code: "UNKNOWN" or "TRYAGAIN" }) Answer(group, failure);
        else foreach (var call in group) await RunGroup(source, [call], mayBeEmpty: false);
        return true;
    }

    private async Task<bool> IsEmpty(BucketKey list)
    {
        var answer = await gateway.Run(list, new Invocation("LLEN", [list.Key.Memory]), CancellationToken.None);
        return Problems.OfCommand(answer, onlyReads: true).TryGet(out var length, out _) && length is Reply.Integer { Value: 0 };
    }

    /// <summary>The moves of a source that wait for its next transaction.</summary>
    private sealed class Lane
    {
        public Queue<Call> Calls { get; } = new();

        /// <summary>The number of waiting moves that completes <see cref="Gathered"/>.</summary>
        public int Expected { get; set; }

        /// <summary>Ends the lane's latest linger.</summary>
        public TaskCompletionSource? Gathered { get; set; }
    }

    private sealed class Call(Invocation move, long arrivedAt) : TaskCompletionSource<Outcome<Reply>>
    {
        public Invocation Move => move;

        public long ArrivedAt => arrivedAt;

        public ReplyMemory? Memory { get; } = ReplyMemory.Current;
    }
}
