using KvStore.Core.Objects;
using KvStore.Redis.Commands.Expiries;

namespace KvStore.Redis.Commands.Strings;

/// <summary>
/// SET with all its options, SETEX and PSETEX. It is a type of its own because its options decide whether it reads the key: a
/// plain SET does not, so in a bucket that is not strong it is sent as a quorum write instead of a command.
/// </summary>
internal sealed record Set(ReadOnlyMemory<byte> Value) : KeyCommand
{
    /// <summary>The options that make the write, or its reply, depend on the current value.</summary>
    public static readonly MajorityOptions Conditions = MajorityOptions.From(
        2, "NX", "XX", "IFEQ", "IFNE", "IFDEQ", "IFDNE", "GET", "KEEPTTL");

    /// <summary>The command's name, for error messages.</summary>
    public string Name { get; init; } = "SET";

    /// <summary>The new expiry, or null for none or to keep the current one.</summary>
    public Expiry? Expiry { get; init; }

    /// <summary>Whether the current expiry is kept (KEEPTTL).</summary>
    public bool KeepsExpiry { get; init; }

    public SetCondition Condition { get; init; }

    public ValueCondition? Comparison { get; init; }

    /// <summary>Whether the reply is the previous value (GET).</summary>
    public bool ReturnsOld { get; init; }

    public override AccessMode Access => KeepsExpiry || ReturnsOld || Condition != SetCondition.None || Comparison is not null
        ? AccessMode.Updates
        : AccessMode.Writes;

    /// <summary>
    /// Parses SET as redis-server does: all keywords are checked before any number, a unit may be repeated, and its last number
    /// wins.
    /// </summary>
    public static Set Parse(Arguments arguments) => WithOptions(new Set(arguments[1]), arguments, first: 2, isOneKey: true);

    /// <summary>Parses the options of SET, or those of MSETEX, which has no GET and no comparison.</summary>
    public static Set WithOptions(Set set, Arguments arguments, int first, bool isOneKey)
    {
        (ExpiryUnit Unit, ReadOnlyMemory<byte> Number)? expiry = null;
        for (var i = first; i < arguments.Count; i++)
        {
            var option = arguments.Option(i);
            if (option == "NX" && set.Condition != SetCondition.IfSome) set = set with { Condition = SetCondition.IfNone };
            else if (option == "XX" && set.Condition != SetCondition.IfNone) set = set with { Condition = SetCondition.IfSome };
            else if (option == "GET" && isOneKey) set = set with { ReturnsOld = true };
            else if (option == "KEEPTTL" && expiry is null) set = set with { KeepsExpiry = true };
            else if (Expiries.Expiry.UnitOf(option) is { } unit && !set.KeepsExpiry && (expiry?.Unit ?? unit) == unit)
                expiry = (unit, arguments[++i]);
            else if (isOneKey && ValueCondition.IsOption(option) && set.Condition == SetCondition.None
                && (set.Comparison?.Option ?? option) == option)
                set = set with { Comparison = new ValueCondition(option, arguments[++i]) };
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
        if (Comparison is { } comparison && Mismatch(comparison, current, at.Work) is { } reply) return Decision.Only(reply);
        var change = KeepsExpiry ? Change.Update(current, Value) : new Change.Put(Value, expiresAt);
        return new Decision(change, ReturnsOld ? Reply.Of(current) : Reply.Ok);
    }

    /// <summary>Returns the reply if the comparison prevents the write, or null.</summary>
    private Reply? Mismatch(ValueCondition comparison, KeyValue current, WorkBudget? work)
    {
        if (current.Type != ObjectType.Bytes) return CommandErrors.WrongType;
        if (current.Exists && comparison.Error is { } invalid) return invalid;
        try
        {
            return comparison.Holds(current, work) ? null : ReturnsOld ? Reply.Of(current) : Reply.None;
        }
        catch (RefusedException refused)
        {
            return refused.Error;
        }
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
