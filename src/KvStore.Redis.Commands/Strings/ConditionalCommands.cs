using KvStore.Core.Objects;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.Strings;

/// <summary>The commands on strings with conditions, besides <see cref="Set"/>.</summary>
internal static class ConditionalCommands
{
    private static readonly CommandGroup Values = new("string", ObjectType.Bytes), AnyType = new("string", type: null);

    public static readonly CommandTableEntry[] All =
    [
        Values.OnKey("DIGEST", 2, Reads | Fast, "Returns the hash of the value, for IFDEQ and IFDNE.", _ => Digest),
        AnyType.OnKey("DELEX", -2, Removes | Fast | NeedsMajority,
            "Deletes the key if its value matches. [IFEQ, IFNE, IFDEQ, IFDNE]", Delete),
        Values.OnKey("INCREX", -2, Stores | Fast | NeedsMajority,
            "Increments within bounds, and changes the expiry. [BYINT, BYFLOAT] [LBOUND] [UBOUND] [SATURATE] [ENX]",
            arguments => new BoundedIncrement(arguments).Run),
        CommandTableEntry.Internal(
            BoundedIncrement.CheckedName, -2, KeyPositions.One,
            arguments => Values.CommandOf(Stores, new BoundedIncrement(arguments).Run)),
        AnyType.OnKeys("MSETEX", -4, KeyPositions.None, Stores | Available,
            "Sets several values atomically, with one expiry. [NX, XX]",
            SetAll, KeysOfPairs) with
        {
            Tips = $"{CommandTips.MultiShard} {CommandTips.AllSucceeded}",
            MajorityOptions = new("NX, XX, KEEPTTL", DependsOnKeys),
        },
    ];

    private static Decision Digest(KeyValue current, CommandContext at)
    {
        at.Work?.Spend(0, current.Bytes.Length);
        return Decision.Only(current.Exists ? new Reply.Bytes(ValueCondition.DigestOf(current.Bytes.Span)) : Reply.None);
    }

    private static OnKey Delete(Arguments arguments)
    {
        if (arguments.Count is not (1 or 3)) throw arguments.WrongNumber();
        if (arguments.Count == 1)
            return (current, _) => new Decision(Change.DeletionOf(current), current.Exists ? Reply.One : Reply.Zero);
        return (current, at) => current.Exists && Matches(arguments, current, at.Work)
            ? new Decision(Change.Deletion, Reply.One)
            : Decision.Only(Reply.Zero);
    }

    private static bool Matches(Arguments arguments, KeyValue current, WorkBudget? work)
    {
        if (current.Type != ObjectType.Bytes)
            throw new RefusedException("Key should be of string type if conditions are specified");
        var condition = new ValueCondition(arguments.Option(1), arguments[2]);
        if (!ValueCondition.IsOption(condition.Option))
            throw new RefusedException("Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
        return condition.Error is { } invalid ? throw new RefusedException(invalid) : condition.Holds(current, work);
    }

    private static ReadOnlyMemory<byte>[] KeysOfPairs(IReadOnlyList<ReadOnlyMemory<byte>> arguments) =>
        ArgumentParser.TryInteger(arguments[0], out var count) && count > 0 && count <= (arguments.Count - 1) / 2
            ? [.. new KeyPositions(2, 2 * (int)count, 2).Of(arguments)]
            : [];

    private static bool DependsOnKeys(Arguments arguments) => arguments.From(1 + 2 * (int)arguments.Integer(0))
        .Any(option => ArgumentParser.Option(option) is "NX" or "XX" or "KEEPTTL");

    /// <summary><c>count (key value)... [options]</c></summary>
    private static OnKeys SetAll(Arguments arguments)
    {
        if (!ArgumentParser.TryInteger(arguments[0], out var count) || count is < 1 or > int.MaxValue)
            throw new RefusedException("invalid numkeys value");
        if (2 * count >= arguments.Count) throw new RefusedException("wrong number of key-value pairs");
        var end = 1 + 2 * (int)count;
        var options = Set.WithOptions(new Set(arguments[2]) { Name = arguments.Name }, arguments, end, isOneKey: false);
        return (keys, at) =>
        {
            var changes = new List<(ReadOnlyMemory<byte> Key, Change Change)>();
            for (var i = 1; i < end; i += 2)
            {
                var (change, reply) = (options with { Value = arguments[i + 1] }).Run(keys.Find(arguments[i], at.ExpiryTime), at);
                if (change is null) return reply is Reply.Error ? reply : Reply.Zero;
                changes.Add((arguments[i], change));
            }
            foreach (var (key, change) in changes) keys.Apply(key, change);
            return Reply.One;
        };
    }
}
