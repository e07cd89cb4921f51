using KvStore.Core.Objects;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Commands.Calls;

/// <summary>Presents the cells of a collection as <c>KV.MEMBERS</c> does.</summary>
internal static class VisibleMembers
{
    /// <summary>
    /// Leaves out an array's cursor, and all of a stream but its entries, whose names become their IDs as text.
    /// </summary>
    public static IEnumerable<Member> Of(ObjectType type, IEnumerable<Member> cells) => type switch
    {
        ObjectType.Array => cells.Where(static cell => !cell.Name.IsEmpty),
        ObjectType.Stream => cells.Where(CellNames.IsEntry)
            .Select(static cell => new Member(CellNames.IdOf(cell).ToText(), cell.Value)),
        _ => cells,
    };
}
