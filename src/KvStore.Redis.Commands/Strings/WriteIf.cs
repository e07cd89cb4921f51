using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.RollingUpgrade;

namespace KvStore.Redis.Commands.Strings;

/// <summary>
/// <c>KV.WRITEIF key ABSENT|[LIVE:]stamp expires-at|PX:milliseconds [value]</c>: writes if the key has no value, or is unchanged
/// since the sender read it. Replies 0 if it did not write, and otherwise 1, or the expiry that it has computed from <c>PX:</c>.
/// Implements conditional writes of the HTTP API and the .NET client outside strong buckets.
/// </summary>
/// <param name="Value">The new value; null deletes.</param>
/// <param name="ExpiresAt">The expiry in Unix milliseconds, or 0 for none.</param>
/// <param name="Stamp">The <see cref="KeyValue.Stamp"/> that the key must have, or null if it must have no value.</param>
internal sealed record WriteIf(ReadOnlyMemory<byte>? Value, long ExpiresAt, ulong? Stamp = null) : KeyCommand
{
    /// <summary>
    /// The maximum number of read-and-write attempts. While the primaries diverge, a stamp can differ without a change, and a
    /// read repairs that. Only a read can establish that the key has changed.
    /// </summary>
    public const int MaxTries = 4;

    internal const string Name = "KV.WRITEIF";

    private static readonly ReadOnlyMemory<byte> Absent = "ABSENT"u8.ToArray();

    /// <summary>Whether the key must also still have a value, because expiry keeps the stamp. From cluster version 7.</summary>
    public bool RequiresValue { get; init; }

    /// <summary>If positive, the milliseconds from the write to the expiry, in place of <see cref="ExpiresAt"/>.</summary>
    public long TimeToLive { get; private init; }

    public override AccessMode Access => AccessMode.Updates;

    public override bool MayStoreValue => Value is not null;

    private static ReadOnlySpan<byte> Live => "LIVE:"u8;

    private static ReadOnlySpan<byte> Relative => "PX:"u8;

    /// <summary>Lets the leader compute the expiry, so that waiting does not shorten the value's life.</summary>
    /// <param name="timeToLive">In milliseconds; 0 keeps <see cref="ExpiresAt"/>.</param>
    /// <param name="level">The cluster version.</param>
    public WriteIf Lasting(long timeToLive, int level) =>
        Version7.SendsTimeToLive(level) ? this with { TimeToLive = timeToLive } : this;

    /// <summary>Returns the write with the expiry that it got, given the leader's reply that it has written.</summary>
    public WriteIf AsWritten(long reply) => TimeToLive > 0 ? this with { ExpiresAt = reply, TimeToLive = 0 } : this;

    public Invocation On(Key key)
    {
        var condition = Stamp is { } stamp ? ArgumentParser.OfInteger(unchecked((long)stamp)) : Absent;
        if (RequiresValue) condition = (byte[])[.. Live, .. condition.Span];
        var expiry = ArgumentParser.OfInteger(TimeToLive > 0 ? TimeToLive : ExpiresAt);
        if (TimeToLive > 0) expiry = (byte[])[.. Relative, .. expiry.Span];
        ReadOnlyMemory<byte>[] args = [key.Span.ToArray(), condition, expiry];
        return new Invocation(Name, Value is { } bytes ? [.. args, bytes] : args);
    }

    /// <summary>
    /// Returns whether a state holds only this value, and it has not expired. Any other state's context would let the writer
    /// overwrite values that it has not seen, or revive its own.
    /// </summary>
    public bool IsAllOf(SiblingSet state, long now) => Value is { } bytes
        && ObjectView.Flatten(state).Siblings is [{ IsTombstone: false, Type: ObjectType.Bytes } only]
        && !only.IsDeadAt(now) && only.Value.Span.SequenceEqual(bytes.Span) && (ExpiresAt == 0 || only.ExpiresAt == ExpiresAt);

    internal static WriteIf Parse(Arguments arguments)
    {
        var isRelative = arguments[2].Span.StartsWith(Relative);
        var isNumber = ArgumentParser.TryInteger(arguments[2][(isRelative ? Relative.Length : 0)..], out var expiry);
        var isValidExpiry = isNumber && expiry >= (isRelative ? 1 : 0);
        if (arguments.Count > 4 || !isValidExpiry) throw RefusedException.Syntax();
        var value = arguments.Count == 4 ? arguments[3] : default(ReadOnlyMemory<byte>?);
        var write = isRelative ? new WriteIf(value, ExpiresAt: 0) { TimeToLive = expiry } : new WriteIf(value, expiry);
        if (arguments[1].Span.SequenceEqual(Absent.Span)) return write;
        var requiresValue = arguments[1].Span.StartsWith(Live);
        return ArgumentParser.TryInteger(arguments[1][(requiresValue ? Live.Length : 0)..], out var stamp)
            ? write with { Stamp = unchecked((ulong)stamp), RequiresValue = requiresValue }
            : throw RefusedException.Syntax();
    }

    private protected override ObjectType? WorksOn => ObjectType.Bytes;

    private protected override Decision Decide(KeyValue current, CommandContext at)
    {
        if (!Holds(current)) return Decision.Only(Reply.Zero);
        if (Value is not { } bytes) return new Decision(Change.Deletion, Reply.One);
        if (TimeToLive == 0) return new Decision(new Change.Put(bytes, ExpiresAt), Reply.One);
        var expiresAt = at.Now + Math.Min(TimeToLive, long.MaxValue - at.Now);
        return new Decision(new Change.Put(bytes, expiresAt), new Reply.Integer(expiresAt));
    }

    private bool Holds(KeyValue current)
    {
        var hasValue = current.Exists || current.HasHiddenValue;
        return Stamp is { } stamp ? current.Stamp == stamp && (hasValue || !RequiresValue) : !hasValue;
    }
}
