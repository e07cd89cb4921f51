using KvStore.Core.Identity;
using KvStore.DynamoDb.Tables.Definitions;

namespace KvStore.Node.Tables;

/// <summary>The actions of a transaction in one fragment: their numbers, and the positions of their items.</summary>
internal sealed record FragmentActions(TableDefinition Table, PartitionId Partition, int[] Actions, byte[][] Positions)
{
    /// <summary>Puts the values that each part has for its actions into the order of the request.</summary>
    public static IEnumerable<T> InOrder<T>(List<FragmentActions> parts, Func<int, IReadOnlyList<T>> valuesOf) =>
        parts.SelectMany((part, i) => part.Actions.Zip(valuesOf(i))).OrderBy(one => one.First).Select(one => one.Second);
}
