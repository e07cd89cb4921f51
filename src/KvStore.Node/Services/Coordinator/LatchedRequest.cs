using Akka.Actor;
using KvStore.Client.Requests;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Latches;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.StrongCalls;
using KvStore.Node.Addresses;
using KvStore.Node.Calls;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>
/// Orders a request of an HTTP or .NET client with the pipelines on its key. A read waits for them, and any other request also
/// holds the key's latch until its reply. Thread-safe.
/// </summary>
internal sealed class LatchedRequest : ILatchHolder, IReplyHandler
{
    private readonly CoordinatorShard _shard;
    private readonly RequestEnvelope _envelope;
    private readonly TimeSpan _arrivedAt;
    private LatchClaim? _claim;

    private LatchedRequest(CoordinatorShard shard, in RequestEnvelope envelope)
    {
        _shard = shard;
        _envelope = envelope;
        _arrivedAt = shard.Now;
    }

    private bool IsRead => OnlyReads(_envelope.Request);

    /// <summary>
    /// Returns the envelope with which the request may run now. If it returns null, the request comes back to the coordinator as
    /// a <see cref="WaitingRequest.Resumed"/>.
    /// </summary>
    public static RequestEnvelope? Enter(CoordinatorShard shard, in RequestEnvelope envelope)
    {
        var latches = shard.Context.Latches;
        var request = (ClientProtocol.IOrderedRequest)envelope.Request;
        var isRead = OnlyReads(request);

        // Rows belong to tables and journals, which no pipeline uses.
        var isExempt = request is { IsLatched: true } or ClientProtocol.RunCommand { Kind: InvocationKind.Rows };
        if (isExempt || (isRead && latches.TryPassAll())) return envelope;
        var holder = new LatchedRequest(shard, envelope);
        var key = LatchOf(request, shard.Context.Ring);
        if (isRead) return latches.TryPass([key], holder) ? envelope : null;
        return latches.AddLone([key], holder) is { } claim ? holder.Holding(claim) : null;
    }

    public void OnLatched(LatchClaim claim, IReadOnlyList<ILatchHolder> holders)
    {
        var waited = _shard.Context.Alarms.Now - _arrivedAt;
        var rest = Times.Longest(_envelope.Request.Budget - waited, TimeSpan.Zero);
        var envelope = IsRead ? _envelope : Holding(claim) with { Request = RelativeExpiry.Postponed(_envelope.Request, waited) };
        var resumed = new WaitingRequest.Resumed(envelope, rest) { NeedsPass = true };
        _shard.Self.Tell(resumed, ActorRefs.NoSender);
    }

    public void OnReply(object reply)
    {
        if (Interlocked.Exchange(ref _claim, null) is { } claim) _shard.Context.Latches.Release(claim);
        _envelope.Client.Tell(reply, ActorRefs.NoSender);
    }

    private static bool OnlyReads(ClientProtocol.IClientRequest request) =>
        request is ClientProtocol.Get or ClientProtocol.ListKeys
            or ClientProtocol.StrongKeyRequest { Command: StrongOperation.Get };

    /// <summary>The keys of a command have the tag of its first one, unless it spans partitions or all are colocated.</summary>
    private static LatchKey LatchOf(ClientProtocol.IClientRequest request, Ring ring)
    {
        if (request is ClientProtocol.ListKeys list) return LatchKey.OfWritingRuns(list.Bucket).AsExclusive();
        var bucket = request.Key.Bucket;
        var mayUseAnyKey = request is ClientProtocol.RunCommand command
            && (command.Kind == InvocationKind.Spanning || ring.Buckets.Find(bucket)?.Placement == KeyPlacement.Together);
        if (mayUseAnyKey) return LatchKey.OfRuns(bucket).AsExclusive();
        return LatchKey.Of(bucket, request.Key.Key.Span, isExclusive: !OnlyReads(request));
    }

    private RequestEnvelope Holding(LatchClaim claim)
    {
        _claim = claim;
        return _envelope with { Client = new ReplyAddress(this) };
    }
}
