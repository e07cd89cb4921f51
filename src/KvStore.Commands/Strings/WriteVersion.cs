using KvStore.Core.Objects;

namespace KvStore.Commands.Strings;

/// <summary>
/// <c>KV.PUT key value VERSION n</c> and <c>KV.DEL key VERSION n</c>: writes if a strong key still has that version. Answers the value and the
/// version after it.
/// </summary>
/// <param name="Value">The new value; null deletes.</param>
/// <param name="Version">What the client has read; 0 for a key that was never written.</param>
internal sealed record WriteVersion(ReadOnlyMemory<byte>? Value, ulong Version) : KeyCommand
{
    private static readonly Answer.Error NoVersion = new(
        "ERR", "VERSION is the number that an answer named, or 0 for a key that was never written. Nothing was done.");

    public override Access Access => Access.Updates;

    public override Held? Expected => Held.Nothing with { Version = Version };

    /// <param name="value">The new value; null deletes.</param>
    /// <param name="option">Has to be VERSION.</param>
    /// <param name="number">The version.</param>
    public static Parsed Parse(ReadOnlyMemory<byte>? value, ReadOnlyMemory<byte> option, ReadOnlyMemory<byte> number) =>
        Words.Option(option) != "VERSION" ? CommandErrors.Syntax
        : Words.TryInteger(number, out var version) && version >= 0 ? new WriteVersion(value, (ulong)version)
        : NoVersion;

    private protected override ObjectType? WorksOn => ObjectType.Bytes;

    private protected override Decision Decide(Held held, Circumstances at)
    {
        if (held.Version != Version) return Decision.Only(CommandErrors.Mismatch(held.Version));
        var change = Value is { } bytes ? new Change.Put(bytes) : Change.Deletion;
        var after = change.After(held);
        return new Decision(change, new Answer.Map(
            [KeyValuePair.Create("value", Answer.Of(after)), KeyValuePair.Create<string, Answer>("version", new Answer.Integer((long)after.Version))]));
    }
}
