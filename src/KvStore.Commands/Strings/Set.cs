using KvStore.Commands.Expiries;
using KvStore.Core.Objects;

namespace KvStore.Commands.Strings;

/// <summary>
/// SET with all its options, SETEX and PSETEX. It is a type of its own because its options decide whether it reads the key: a
/// plain SET does not, so in a bucket that is not strong it is sent as a quorum write instead of a command.
/// </summary>
internal sealed record Set(ReadOnlyMemory<byte> Value) : KeyCommand
{
    /// <summary>The command's name, for error messages.</summary>
    public string Name { get; init; } = "SET";

    /// <summary>The new expiry, or null for none or to keep the current one.</summary>
    public Expiry? Expiry { get; init; }

    /// <summary>Whether the current expiry is kept (KEEPTTL).</summary>
    public bool KeepsExpiry { get; init; }

    public SetCondition Condition { get; init; }

    /// <summary>Whether the reply is the previous value (GET).</summary>
    public bool ReturnsOld { get; init; }

    public override AccessMode Access =>
        KeepsExpiry || ReturnsOld || Condition != SetCondition.None ? AccessMode.Updates : AccessMode.Writes;

    /// <summary>
    /// Parses SET as redis-server does: all keywords are checked before any number, a unit may be repeated, and its last number
    /// wins.
    /// </summary>
    public static Set Parse(Arguments arguments)
    {
        var set = new Set(arguments[1]);
        (ExpiryUnit Unit, ReadOnlyMemory<byte> Number)? expiry = null;
        for (var i = 2; i < arguments.Count; i++)
        {
            var option = arguments.Option(i);
            if (option == "NX" && set.Condition != SetCondition.IfSome) set = set with { Condition = SetCondition.IfNone };
            else if (option == "XX" && set.Condition != SetCondition.IfNone) set = set with { Condition = SetCondition.IfSome };
            else if (option == "GET") set = set with { ReturnsOld = true };
            else if (option == "KEEPTTL" && expiry is null) set = set with { KeepsExpiry = true };
            else if (Expiries.Expiry.UnitOf(option) is { } unit && !set.KeepsExpiry && (expiry?.Unit ?? unit) == unit)
                expiry = (unit, arguments[++i]);
            else throw RefusedException.Syntax();
        }
        return expiry is { } given ? set with { Expiry = Expiries.Expiry.Read(given.Unit, given.Number, arguments.Name) } : set;
    }

    private protected override Decision Decide(KeyValue current, CommandContext at)
    {
        long expiresAt = 0;
        if (Expiry is { } expiry && !expiry.TryAt(at.Now, out expiresAt)) return Decision.Only(CommandErrors.ExpireTime(Name));
        if (ReturnsOld && current.Type != ObjectType.Bytes) return Decision.Only(CommandErrors.WrongType);
        if (Condition == (current.Exists ? SetCondition.IfNone : SetCondition.IfSome))
            return Decision.Only(ReturnsOld ? Reply.Of(current) : Reply.None);
        return new Decision(
            new Change.Put(Value, KeepsExpiry ? current.ExpiresAt : expiresAt), ReturnsOld ? Reply.Of(current) : Reply.Ok);
    }
}

/// <summary>The condition under which SET writes.</summary>
internal enum SetCondition
{
    None = 0,

    /// <summary>NX.</summary>
    IfNone = 1,

    /// <summary>XX.</summary>
    IfSome = 2,
}
