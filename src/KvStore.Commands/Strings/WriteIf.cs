using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Commands.Strings;

/// <summary>
/// <c>KV.WRITEIF key ABSENT|stamp expires-at [value]</c>: writes if the key has no value, or is still in the state that its sender has read. Answers whether
/// it did. It carries the conditions of HTTP and of the .NET client outside strong buckets.
/// </summary>
/// <param name="Value">The new value; null deletes.</param>
/// <param name="ExpiresAt">When it goes, in milliseconds since 1970 (UTC); 0 for never.</param>
/// <param name="Stamp">The <see cref="Held.Stamp"/> that the key must have; null: it must have no value.</param>
public sealed record WriteIf(ReadOnlyMemory<byte>? Value, long ExpiresAt, ulong? Stamp = null) : KeyCommand
{
    /// <summary>
    /// How often a sender reads and sends. A stamp differs without a change while owners differ, and a read repairs that. Only a read says "changed".
    /// </summary>
    public const int MostTries = 4;

    internal const string Name = "KV.WRITEIF";

    private static readonly ReadOnlyMemory<byte> Absent = "ABSENT"u8.ToArray();

    public override Access Access => Access.Updates;

    public override bool NeedsRoom => Value is not null;

    /// <summary>As it travels.</summary>
    public Invocation On(Key key)
    {
        ReadOnlyMemory<byte>[] terms = [key.Span.ToArray(), Stamp is { } stamp ? Words.OfInteger(unchecked((long)stamp)) : Absent, Words.OfInteger(ExpiresAt)];
        return new Invocation(Name, Value is { } bytes ? [.. terms, bytes] : terms);
    }

    /// <summary>Whether a state holds this value alone. The context of any other would let the writer replace what he has never seen.</summary>
    public bool IsAllOf(SiblingSet state) => Value is { } bytes
        && ObjectView.Flatten(state).Siblings is [{ IsTombstone: false, Type: ObjectType.Bytes } only]
        && only.Value.Span.SequenceEqual(bytes.Span) && (ExpiresAt == 0 || only.ExpiresAt == ExpiresAt);

    internal static Parsed Parse(Invocation invocation)
    {
        var arguments = invocation.Arguments;
        if (arguments.Count > 4 || !Words.TryInteger(arguments[2], out var expiresAt) || expiresAt < 0) return CommandErrors.Syntax;
        var write = new WriteIf(arguments.Count == 4 ? arguments[3] : default(ReadOnlyMemory<byte>?), expiresAt);
        if (arguments[1].Span.SequenceEqual(Absent.Span)) return write;
        return Words.TryInteger(arguments[1], out var stamp) ? write with { Stamp = unchecked((ulong)stamp) } : CommandErrors.Syntax;
    }

    private protected override ObjectType? WorksOn => ObjectType.Bytes;

    private protected override Decision Decide(Held held, Circumstances at) => (Stamp is { } stamp ? held.Stamp == stamp : !held.Exists)
        ? new Decision(Value is { } bytes ? new Change.Put(bytes, ExpiresAt) : Change.Deletion, Answer.One)
        : Decision.Only(Answer.Zero);
}
