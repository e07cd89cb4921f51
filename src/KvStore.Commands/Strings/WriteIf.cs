using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Commands.Strings;

/// <summary>
/// <c>KV.WRITEIF key ABSENT|[LIVE:]stamp expires-at [value]</c>: writes if the key has no value, or is unchanged since the sender
/// read it, and replies whether it did. Implements conditional writes of the HTTP API and the .NET client outside strong buckets.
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

    public override AccessMode Access => AccessMode.Updates;

    public override bool MayStoreValue => Value is not null;

    private static ReadOnlySpan<byte> Live => "LIVE:"u8;

    public Invocation On(Key key)
    {
        var condition = Stamp is { } stamp ? ArgumentParser.OfInteger(unchecked((long)stamp)) : Absent;
        if (RequiresValue) condition = (byte[])[.. Live, .. condition.Span];
        ReadOnlyMemory<byte>[] args = [key.Span.ToArray(), condition, ArgumentParser.OfInteger(ExpiresAt)];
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
        if (arguments.Count > 4 || !ArgumentParser.TryInteger(arguments[2], out var expiresAt) || expiresAt < 0)
            throw RefusedException.Syntax();
        var write = new WriteIf(arguments.Count == 4 ? arguments[3] : default(ReadOnlyMemory<byte>?), expiresAt);
        if (arguments[1].Span.SequenceEqual(Absent.Span)) return write;
        var requiresValue = arguments[1].Span.StartsWith(Live);
        return ArgumentParser.TryInteger(arguments[1][(requiresValue ? Live.Length : 0)..], out var stamp)
            ? write with { Stamp = unchecked((ulong)stamp), RequiresValue = requiresValue }
            : throw RefusedException.Syntax();
    }

    private protected override ObjectType? WorksOn => ObjectType.Bytes;

    private protected override Decision Decide(KeyValue current, CommandContext at) => Holds(current)
        ? new Decision(Value is { } bytes ? new Change.Put(bytes, ExpiresAt) : Change.Deletion, Reply.One)
        : Decision.Only(Reply.Zero);

    private bool Holds(KeyValue current)
    {
        var hasValue = current.Exists || current.HasHiddenValue;
        return Stamp is { } stamp ? current.Stamp == stamp && (hasValue || !RequiresValue) : !hasValue;
    }
}
