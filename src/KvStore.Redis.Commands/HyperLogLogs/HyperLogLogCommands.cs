using KvStore.Core.Objects;
using KvStore.Redis.Commands.Objects;
using static KvStore.Redis.Commands.CommandFlags;

namespace KvStore.Redis.Commands.HyperLogLogs;

/// <summary>Commands that estimate the number of distinct elements.</summary>
internal static class HyperLogLogCommands
{
    private static readonly CommandGroup Sketches = new("hyperloglog", ObjectType.Bytes);

    public static readonly CommandTableEntry[] All =
    [
        Sketches.OnKey("PFADD", -2, Stores | Fast | NeedsMajority,
            "Adds elements to a HyperLogLog and returns whether it changed.", Add),
        Sketches.OnKeys("PFCOUNT", -2, KeyPositions.All, Reads,
            "Estimates the number of distinct elements in one HyperLogLog or in the union of several.", Count),
        Sketches.OnKeys(
            "PFMERGE", -2, KeyPositions.All, Stores | NeedsMajority, "Merges HyperLogLogs into the first one.", Merge),
    ];

    private static OnKey Add(Arguments arguments) => (current, at) =>
    {
        var sketch = new HyperLogLog(current, at.Work ?? new WorkBudget());
        var isChanged = !current.Exists;
        foreach (var element in arguments.From(1)) isChanged |= sketch.Add(element.Span);
        return new Decision(isChanged ? Change.Update(current, sketch.Encode()) : null, MemberReplies.Of(isChanged));
    };

    private static OnKeys Count(Arguments arguments) => (keys, at) =>
        MemberReplies.Of(Cardinality.Estimate(Union(arguments, keys, at).Registers));

    private static OnKeys Merge(Arguments arguments) => (keys, at) =>
    {
        var (registers, isAnyDense) = Union(arguments, keys, at);
        var current = keys.Find(arguments[0], at.ExpiryTime);
        var target = new HyperLogLog(current, keys.Work);
        if (isAnyDense) target.MakeDense();
        target.MergeFrom(registers);
        var bytes = target.Encode();
        if (bytes.Length > at.MaxValueBytes) return CommandErrors.TooLarge(bytes.Length, at.MaxValueBytes);
        keys.Apply(arguments[0], Change.Update(current, bytes));
        return Reply.Ok;
    };

    private static (byte[] Registers, bool IsAnyDense) Union(Arguments arguments, KeyValues keys, CommandContext at)
    {
        var registers = new byte[HyperLogLog.Registers];
        var isAnyDense = false;
        foreach (var key in arguments.All)
        {
            var sketch = new HyperLogLog(keys.Find(key, at.ExpiryTime), keys.Work);
            sketch.MergeInto(registers);
            isAnyDense |= sketch.IsDense;
        }
        return (registers, isAnyDense);
    }
}
