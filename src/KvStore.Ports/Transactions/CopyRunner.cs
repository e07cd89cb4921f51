using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.RollingUpgrade;
using KvStore.Node.PubSub;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Objects;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Ports.Transactions;

/// <summary>
/// Runs a group of commands across partitions as one transaction. The first attempt reserves at most a gate until it commits.
/// After conflicts, each attempt first reserves all keys found so far, so busy keys cannot starve it. A script that lists keys
/// starts again in a <see cref="ListingTurn"/>. Thread-safe.
/// <para>Invariant: only an attempt that has certainly changed nothing is repeated.</para>
/// </summary>
internal sealed class CopyRunner(KeyValueGateway gateway, Func<Ring> ring, LocalEvaluations local, KeyListing listing)
    : ILaneRunner
{
    /// <summary>How often a group queues for memory, each time with a new timeout.</summary>
    private const int MaxWaits = 32;

    /// <summary>The turns whose listings do not count toward the timeout, because they may be long.</summary>
    private const int UntimedTurns = 3;

    private static readonly Problem Contended = new(
        "TRYAGAIN", $"{Problems.Why(CommandFailure.Contention)}; nothing was changed, try again");

    private static readonly Problem NotPaused = new(
        "TRYAGAIN",
        "the script lists keys, for which other scripts must finish and all nodes must pause their writes, and that has not "
        + "happened in time; nothing was changed, try again. kv status lists the slow and unreachable nodes.");

    private readonly CopyGates _gates = new(gateway.Time);
    private readonly MemberCursors _cursors = new();
    private readonly ScriptPublisher _publisher = new(gateway.PubSub);

    public async Task<List<Outcome<Reply>>> Run(List<LaneCall> calls, Action extend)
    {
        using var turns = new ListingTurns(gateway, ring);
        var name = calls[0].Bucket.Name;
        var began = gateway.Time.GetTimestamp();
        var declared = calls.SelectMany(call => call.LikelyKeys);
        IEnumerable<ReadOnlyMemory<byte>> found = [];
        var needs = 0L;
        var waits = 0;
        var isWaiting = false;
        // The writers that an MGET meets pass no gate.
        var gate = calls[0].Command is Transaction or ScatterCommand ? null : CopyGates.Of(name, calls[0].LikelyKeys);
        var holds = false;
        var lists = false;
        var timeout = gateway.MaxBudget;
        while (isWaiting || gateway.Time.GetElapsedTime(began) < timeout)
        {
            var current = ring();
            var bucket = current.Buckets.Find(name) ?? calls[0].Bucket;
            PartitionId PartitionOf(ReadOnlyMemory<byte> key) => current.PartitionOf(bucket.TokenOf(Key.Create(key)));
            using var memory = new CopyMemory(gateway);
            if (isWaiting)
            {
                // The paused writes may hold the memory.
                turns.Dispose();
                await memory.WaitFor(needs);
                if (calls.Exists(call => call.IsCancelled)) return Fail(calls, CopyMemory.Exhausted, proposed: 0);
                began = gateway.Time.GetTimestamp();
                isWaiting = false;
            }
            if (lists && await turns.Continue(bucket) is { } refusal) return Fail(calls, refusal, proposed: 0);
            var turn = turns.Current;
            if (turn is { IsOver: true }) continue;
            var copies = new KeyCopies(PartitionOf)
            {
                Listings = turn?.Listings ?? ListingTurn.NewListings(bucket),
                FetchesSiblings = Version7.MovesSiblings(current.Level),
            };
            using var attempt = new CopyAttempt(gateway, local, calls, copies, listing, turn)
            {
                Memory = memory,
                RenamesInPieces = Version7.RenamesInPlace(current.Level),
            };
            if (holds || gate is not { } passed || !_gates.IsInUse(passed) || await attempt.Hold(passed))
            {
                if (!holds && !lists && waits == 0) extend();
                if (holds && gate is { } held) copies.Use(held.Key.Memory);
                foreach (var key in declared.Concat(found)) copies.Use(key);
                if (await attempt.Run(holds, () => ContextOf(bucket)) is { } results) return Finish(calls, results);
            }
            needs = Math.Max(needs, memory.Needs);
            isWaiting = memory.Needs > 0 && attempt.Problem is { Code: "BUSY" } && ++waits <= MaxWaits;
            if (!isWaiting && attempt.Problem is { } problem) return Fail(calls, problem, attempt.Proposed);
            if (attempt.WantsListing)
            {
                // No other transaction runs in its turn, so it needs no gate.
                lists = true;
                gate = null;
            }
            else if (!isWaiting && (gate is not { } contended || !_gates.OnConflict(contended)))
            {
                holds = true;
            }
            found = copies.Names;
            timeout = attempt.Timeout;
            if (attempt.HasListed && turns.Count <= UntimedTurns) began = gateway.Time.GetTimestamp();
        }
        return Fail(calls, turns.Current is { IsOver: true } ? NotPaused : Contended, proposed: 0);
    }

    private CommandContext ContextOf(BucketDefinition bucket) => gateway.CurrentContext() with
    {
        Placement = bucket.Placement, Database = Databases.NumberOf(bucket.Name), Cursors = _cursors,
        ReceiversOf = gateway.PubSub.ReceiversOf, RecordsChanges = gateway.Announcements.Events.WantsChanges(bucket.Name),
    };

    private List<Outcome<Reply>> Finish(List<LaneCall> calls, List<CopyResult> results)
    {
        foreach (var (call, result) in calls.Zip(results))
        {
            call.Origin?.Partitions = result.Partitions;
            if (result.Effects is not { } effects) continue;
            gateway.Announcements.Events.OnAcknowledged(call.Bucket.Name, effects);
            _publisher.OnAcknowledged(call.Bucket.Name, effects);
        }
        return results.ConvertAll(result => new Outcome<Reply>(result.Reply));
    }

    /// <summary>A limit or an unavailable partition may concern only one call, so each then gets its own transaction.</summary>
    private static List<Outcome<Reply>> Fail(List<LaneCall> calls, Problem problem, int proposed)
    {
        if (calls.Count == 1) return [problem];
        if (problem.Code == "UNKNOWN") return [.. Enumerable.Repeat<Outcome<Reply>>(problem, Math.Max(1, proposed))];
        foreach (var call in calls) call.RunsAlone = true;
        return [];
    }
}
