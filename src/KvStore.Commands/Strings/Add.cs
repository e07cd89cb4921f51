using KvStore.Core.Objects;

namespace KvStore.Commands.Strings;

/// <summary>INCR and its kin: adds to a number that is kept as text, and keeps its expiry. No value counts as 0.</summary>
/// <param name="Amount">What is added.</param>
internal sealed record Add(long Amount) : KeyCommand
{
    public override Access Access => Access.Updates;

    private protected override ObjectType? WorksOn => ObjectType.Bytes;

    private protected override Decision Decide(Held held, Circumstances at)
    {
        long before = 0;
        if (held.Exists && !Words.TryInteger(held.Bytes, out before)) return Decision.Only(CommandErrors.NotAnInteger);
        var after = unchecked(before + Amount);
        // The sum overflows when both have the sign that the sum has not.
        if (((before ^ after) & (Amount ^ after)) < 0) return Decision.Only(CommandErrors.Overflow);
        return new Decision(new Change.Put(Words.OfInteger(after), held.ExpiresAt) { Added = Amount }, new Answer.Integer(after));
    }
}
