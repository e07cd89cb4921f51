using System.Runtime.CompilerServices;
using Akka.Actor;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.Core.StrongCalls;
using KvStore.Wire;

namespace KvStore.Client.Requests;

/// <summary>An application's call, before it is assigned a request id.</summary>
internal abstract record ClientCall(TimeSpan Timeout) : ILocalMessage
{
    /// <summary>Receives the node that has replied, or else the last one tried; null unless the call is traced.</summary>
    public StrongBox<Address?>? Server { get; init; }

    /// <param name="id">The request id, which is the same for every attempt.</param>
    /// <param name="budget">The time allowed for this attempt.</param>
    /// <param name="isRepeat">Whether an earlier attempt may have been applied.</param>
    public abstract IWireMessage RequestOf(RequestId id, TimeSpan budget, bool isRepeat);
}

/// <summary>A call about one key.</summary>
internal abstract record KeyCall(BucketKey Key, KvSession? Session, TimeSpan Timeout) : ClientCall(Timeout);

internal sealed record ReadCall(BucketKey Key, GetOptions Options, TimeSpan Timeout) : KeyCall(Key, Options.Session, Timeout)
{
    /// <summary>Whether the result includes <see cref="ReadResult.State"/>.</summary>
    public bool WantsState { get; init; }

    /// <inheritdoc cref="ClientProtocol.Get.WantsContext"/>
    public bool WantsContext { get; init; } = true;

    public override ClientProtocol.Get RequestOf(RequestId id, TimeSpan budget, bool isRepeat) =>
        new(id, Key, budget) { Quorum = Options.Quorum, Monotonic = Options.Monotonic, WantsContext = WantsContext };
}

internal sealed record WriteCall(BucketKey Key, ReadOnlyMemory<byte>? Value, PutOptions Options, TimeSpan Timeout)
    : KeyCall(Key, Options.Session, Timeout)
{
    public required Core.Replication.WriteMode Mode { get; init; }

    public CausalToken Context { get; init; }

    /// <summary>
    /// A caller-supplied id, for a write that another process may resend; null generates one. Pending calls must not share an id.
    /// </summary>
    public RequestId? Id { get; init; }

    /// <summary>
    /// The expiry in milliseconds since 1970, which can exceed the range of a date; 0 uses the bucket's time to live.
    /// </summary>
    public long ExpiresAt { get; init; } = Options.ExpiresAt is { } at ? Math.Max(1, at.ToUnixTimeMilliseconds()) : 0;

    /// <summary>Whether an overwrite also replaces an object, as a delete does.</summary>
    public bool ReplacesObjects { get; init; } = Value is null;

    /// <summary>Whether the write is idempotent. A value without a context adds another sibling each time.</summary>
    public bool IsRepeatable => Value is null || Mode == Core.Replication.WriteMode.Overwrite || !Context.IsNone;

    public override ClientProtocol.Put RequestOf(RequestId id, TimeSpan budget, bool isRepeat) => new(id, Key, Value, budget)
    {
        Quorum = Options.Quorum,
        Mode = Mode,
        Context = Context.Bytes,
        ExpiresAt = ExpiresAt,
        HasRelativeExpiry = Options.TimeToLive is not null,
        WantsContext = true,
        ReplacesObjects = ReplacesObjects,
    };
}

internal sealed record StrongCall(BucketKey Key, StrongOperation Command, TimeSpan Timeout) : KeyCall(Key, Session: null, Timeout)
{
    /// <inheritdoc cref="ClientProtocol.Put.HasRelativeExpiry"/>
    public bool HasRelativeExpiry { get; init; }

    public override ClientProtocol.StrongKeyRequest RequestOf(RequestId id, TimeSpan budget, bool isRepeat) =>
        new(id, Key, Command, budget) { IsRepeat = isRepeat, HasRelativeExpiry = HasRelativeExpiry };
}

/// <summary>A command that runs at its key's leader.</summary>
internal sealed record CommandCall(BucketKey Key, ReadOnlyMemory<byte> Invocation, TimeSpan Timeout)
    : KeyCall(Key, Session: null, Timeout)
{
    /// <summary>Whether the command is read-only, so that an attempt without a reply does not matter.</summary>
    public bool IsRead { get; init; }

    /// <summary>Whether the reply has an encoding of its own, and is returned in <see cref="CommandOutcome.Raw"/>.</summary>
    public bool IsRaw { get; init; }

    /// <summary>The name in metrics and in the log.</summary>
    public string Name { get; init; } = "command";

    /// <summary>The name in traces; null derives it from <see cref="Name"/>.</summary>
    public string? SpanName { get; init; }

    public override ClientProtocol.RunCommand RequestOf(RequestId id, TimeSpan budget, bool isRepeat) =>
        new(id, Key, Invocation, budget) { IsRepeat = isRepeat && !IsRead };
}

/// <summary>A request for a page of a bucket's keys. <paramref name="Rotation"/> selects the member that serves it.</summary>
internal sealed record ListCall(BucketName Bucket, ScanPosition From, int Max, int Rotation, TimeSpan Timeout)
    : ClientCall(Timeout)
{
    public StoredRange? Stored { get; init; }

    /// <inheritdoc cref="ClientProtocol.ListKeys.Pattern"/>
    public Key? Pattern { get; init; }

    public override ClientProtocol.ListKeys RequestOf(RequestId id, TimeSpan budget, bool isRepeat) =>
        new(id, Bucket, From, Max, budget) { Stored = Stored, Pattern = Pattern };
}

internal sealed record BucketCall(BucketChange Change, TimeSpan Timeout) : ClientCall(Timeout)
{
    public override ClientProtocol.ChangeBucket RequestOf(RequestId id, TimeSpan budget, bool isRepeat) => new(id, Change);
}
