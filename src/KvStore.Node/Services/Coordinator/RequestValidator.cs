using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;
using KvStore.Core.Placement;
using KvStore.Core.StrongCalls;
using KvStore.Node.Calls;
using KvStore.Node.Settings;
using KvStore.Wire;

namespace KvStore.Node.Coordinator;

/// <summary>The bucket, quorum and replicas with which a valid request runs.</summary>
internal readonly record struct RequestTarget(BucketDefinition Bucket, Quorum Quorum, PreferenceList PreferenceList)
{
    /// <summary>The causal context of a put, whose signature has been checked.</summary>
    public CausalContext Context { get; init; } = CausalContext.None;
}

/// <summary>
/// Checks a request against its bucket and the node's limits. Each node on its way does that, because their rings may differ.
/// Owned by a coordinator actor.
/// </summary>
internal sealed class RequestValidator(RequestContext context, RequestCapacity slots)
{
    private const string OldClient =
        "This client is too old for the cluster. Nothing was done. Update the package KvStore.Client to 0.5.0 or later.";

    private const string StagingName = $"The key cannot be written: {StagingKeys.Refusal}. Nothing was done. Use another key.";

    /// <summary>Returns null after it has refused the request.</summary>
    public RequestTarget? Validate(in RequestEnvelope envelope) => envelope.Request switch
    {
        ClientProtocol.Get { IsFromOldClient: true } => Refused(envelope, OldClient),
        ClientProtocol.Get get => FindTarget(envelope, expectsStrong: false, get.Quorum),
        ClientProtocol.Put put => ValidatePut(envelope, put),
        ClientProtocol.StrongKeyRequest strong => ValidateStrongKey(envelope, strong),
        _ => FindTarget(envelope, expectsStrong: null, asked: null),
    };

    private static BucketDefinition? BucketOf(Ring ring, ClientProtocol.IClientRequest request)
    {
        if (ring.Buckets.Find(request.Key.Bucket) is { } bucket) return bucket;
        var addressesPartition = request is ClientProtocol.RunCommand { Key.Bucket.IsReserved: true, Kind: InvocationKind.Rows };
        return addressesPartition ? PartitionKeys.In(ring) : null;
    }

    private static RequestTarget? Refused(in RequestEnvelope envelope, string reason)
    {
        envelope.Refuse(reason);
        return null;
    }

    private RequestTarget? ValidatePut(in RequestEnvelope envelope, ClientProtocol.Put put)
    {
        if (put.Key.Bucket.IsReserved) return Refused(envelope, InternalBuckets.Refusal(put.Key.Bucket));
        if (StagingKeys.Contains(put.Key.Key.Span)) return Refused(envelope, StagingName);
        var target = FindTarget(envelope, expectsStrong: false, put.Quorum);
        if (target is null) return null;
        if (ProblemOf(put.Value) is { } problem) return Refused(envelope, problem);
        if (context.Contexts.TryOpen(put.Key, put.Context.Span, out var causal, out var error))
            return target.Value with { Context = causal };
        if (!context.Contexts.MayOpenLater(put.Key, put.Context.Span)) return Refused(envelope, error);
        envelope.RefuseAsBusy();
        return null;
    }

    private RequestTarget? ValidateStrongKey(in RequestEnvelope envelope, ClientProtocol.StrongKeyRequest request)
    {
        if (request.Key.Bucket.IsReserved && request.Command is not StrongOperation.Get)
            return Refused(envelope, InternalBuckets.Refusal(request.Key.Bucket));
        if (request.Command is not StrongOperation.Get && StagingKeys.Contains(request.Key.Key.Span))
            return Refused(envelope, StagingName);
        var target = FindTarget(envelope, expectsStrong: true, asked: null);
        if (target is null) return null;
        return ProblemOf(request.Command.NewData) is { } problem ? Refused(envelope, problem) : target;
    }

    /// <summary>A command expects no particular policy.</summary>
    private RequestTarget? FindTarget(in RequestEnvelope envelope, bool? expectsStrong, Quorum? asked)
    {
        if (slots.IsFull)
        {
            envelope.RefuseAsBusy();
            return null;
        }
        var ring = context.Ring;
        var request = envelope.Request;
        if (BucketOf(ring, request) is not { } bucket) return Refused(envelope, BadRequestCodec.NoBucket(request.Key.Bucket));
        if (!bucket.Admits(expectsStrong ?? bucket.IsStrong, asked, out var quorum, out var error))
            return Refused(envelope, error);
        var copies = ring.CopiesOf(bucket);
        if (copies != quorum.N) quorum = Quorum.OfMajorities(copies, sloppy: false);
        return new RequestTarget(bucket, quorum, ring.PreferenceList(request.Key, quorum.N));
    }

    private string? ProblemOf(ReadOnlyMemory<byte>? value)
    {
        var bytes = value?.Length ?? 0;
        if (bytes <= context.MaxValueBytes) return null;
        return $"The value has {bytes} bytes, and this node's limit is {context.MaxValueBytes}. Nothing was done. "
            + $"kv-store.limits.value-bytes can be set to {LimitSettings.LargestString} at most.";
    }
}
