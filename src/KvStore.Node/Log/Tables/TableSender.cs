using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Routing;
using KvStore.DynamoDb.Tables.Calls;
using KvStore.DynamoDb.Tables.Transactions;
using KvStore.Node.Calls;
using KvStore.Node.RingOwner;
using KvStore.Node.Routing;
using KvStore.Node.Sending;
using KvStore.Wire;

namespace KvStore.Node.Tables;

/// <summary>
/// Sends calls on tables to their partitions' leaders through this node's coordinator, as often as <see cref="RequestAttempts"/>
/// decides. Thread-safe; one for each node.
/// </summary>
/// <param name="context">The coordinator's context.</param>
/// <param name="sender">Makes the attempts, and counts them as load.</param>
/// <param name="process">A number that no other process has.</param>
internal sealed class TableSender(RequestContext context, RequestSender sender, ulong process) : ITableSender
{
    /// <summary>For callers that start over with a new call, such as after a change of the table.</summary>
    private static readonly RetrySchedule Retries = new(MaxAttempts: int.MaxValue, ImmediateRetries: 2, MaxDoublings: 4);

    /// <summary>Other calls are idempotent, so they need no request id of their own.</summary>
    private static readonly RequestId AnyRequest = new(1, 1);

    /// <summary>Each partition has its own session, so that a stuck one does not make the others keep their replies.</summary>
    private readonly SessionNumbers?[] _sessions = new SessionNumbers?[context.Ring.PartitionCount];

    private readonly Lock _gate = new();
    private Task? _bucketCreation;
    private ulong _transactions;

    public int PartitionCount => _sessions.Length;

    public int Level => context.Ring.Level;

    public TimeSpan Now => context.Alarms.Now;

    /// <summary>A table's first request to a partition makes four calls in a row, each of which travels between sites.</summary>
    public TimeSpan NewDeadline() =>
        Now + (context.Timeouts.Request + (2 * context.Peers.Health.Transit) is var time && time < WireLimits.MaxBudget
            ? time
            : WireLimits.MaxBudget);

    public TransactionId NewTransactionId() => new(context.Clock.Now, process, Interlocked.Increment(ref _transactions));

    public async Task<CallReply> Send(PartitionId partition, TableCall call, TimeSpan deadline)
    {
        if (!call.IsRead && SiteIsolation.IsLasting(context) && SiteIsolation.Describe(context) is { } isolation)
            throw TableFailures.CutOff(isolation);
        if (context.Ring.Buckets.Find(TableBucket.Name) is null && await ReplyWithoutBucket(call, deadline) is { } empty)
            return empty;
        var session = call is RecordedCall ? LazyInitializer.EnsureInitialized(ref _sessions[partition.Value]) : null;
        var key = PartitionKeys.Of(partition, PartitionCount);
        var encoded = call.Encode();
        var id = session is null ? AnyRequest : new RequestId(process + (ulong)partition.Value, session.Begin());
        try
        {
            var kind = session is null ? RequestKind.IdempotentTableCall : RequestKind.RecordedTableCall;
            var pending = new PendingInternalRequest(sender, kind, deadline);
            var reply = await pending.Run(
                new ClientProtocol.RunCommand(id, key, encoded, deadline - Now) { Settled = session?.Settled ?? 0 });
            if (reply is ClientProtocol.CommandDone { Result: RequestResult.Done } done) return new CallReply(done.Answer);
            throw pending.MayHaveRun
                ? TableFailures.Unknown()
                : TableFailures.NotDone(reply, SiteIsolation.Describe(context));
        }
        finally
        {
            session?.End(id.Sequence);
        }
    }

    public Task<CallReply> SendNearby(PartitionId partition, TableCall call, TimeSpan deadline) =>
        context.Ring is { HasSites: true } ring && ring.Buckets.Find(TableBucket.Name) is not null
        && NearbyRead.Choose(ring.PreferenceList(partition, ring.Replicas), context.Peers.Distances, context.IsHealthy) is { } to
            ? ReadAt(to, partition, call, deadline)
            : Send(partition, call, deadline);

    public async Task<bool> Pause(int attempts, TimeSpan deadline)
    {
        var pause = Retries.PauseAfter(attempts);
        if (Now + pause >= deadline) return false;
        await Delay(pause);
        return true;
    }

    /// <summary>Only the leader's refusal counts, because another member may not have the latest schema yet.</summary>
    private async Task<CallReply> ReadAt(NodeId member, PartitionId partition, TableCall call, TimeSpan deadline)
    {
        if ((deadline - Now) / 2 is var budget && budget > TimeSpan.Zero)
        {
            var key = PartitionKeys.Of(partition, PartitionCount);
            var pending = new PendingNearbyRead(sender, deadline - budget, member, context.IsHealthy);
            var answer = await pending.Run(new ClientProtocol.RunCommand(NearbyRead.Request, key, call.Encode(), budget));
            if (answer is ClientProtocol.CommandDone { Result: RequestResult.Done } done
                && new CallReply(done.Answer) is { Outcome: CallOutcome.Done or CallOutcome.FilterTooCostly } reply)
                return reply;
        }
        return await Send(partition, call, deadline);
    }

    private Task Delay(TimeSpan pause) =>
        pause > TimeSpan.Zero ? new PendingReply(context.Alarms, sender.Queue, pause).Reply : Task.CompletedTask;

    private Task<object> Ask(IActorRef recipient, object request, TimeSpan timeout) =>
        PendingReply.Ask(context.Alarms, sender.Queue, recipient, request, timeout);

    /// <summary>Answers a read if there are no tables. Returns null once the bucket exists, which other calls create.</summary>
    private async Task<CallReply?> ReplyWithoutBucket(TableCall call, TimeSpan deadline)
    {
        if (EmptyCatalogue.ReplyTo(call) is not { } reply)
        {
            await CreateBucketOnce();
            return null;
        }
        for (var attempts = 1; context.Ring is var ring && ring.Buckets.Find(TableBucket.Name) is null; attempts++)
        {
            if (await EmptyCatalogue.IsConfirmed(context, ring, (link, probe) => Ask(link, probe, deadline - Now))) return reply;
            if (!await Pause(attempts, deadline)) throw TableFailures.TimedOut();
        }
        return null;
    }

    private Task CreateBucketOnce()
    {
        lock (_gate) return _bucketCreation is { IsCompleted: false } running ? running : _bucketCreation = CreateBucket();
    }

    private async Task CreateBucket()
    {
        var deadline = NewDeadline();
        for (var attempts = 1; ; attempts++)
        {
            var change = new RingCommands.ChangeBucket(TableBucket.CreationIn(context.Ring.Buckets));
            var reply = await Ask(context.RingOwner, change, deadline - Now);
            if (context.Ring.Buckets.Find(TableBucket.Name) is not null) return;
            if (!await Pause(attempts, deadline)) throw TableFailures.NoBucket((reply as RingCommands.Answered)?.Message);
        }
    }
}
