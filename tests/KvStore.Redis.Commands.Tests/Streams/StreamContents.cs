using KvStore.Core.Objects;
using KvStore.Redis.Commands.Dumps;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Commands.Tests.Streams;

internal static class StreamContents
{
    /// <summary>Builds the cells as an import does. Returns null if the content is inconsistent.</summary>
    public static Members? ToMembers(this StreamContent stream)
    {
        var items = StreamItem.AllOf(stream).ToList();
        var check = new StreamCheck();
        return items.TrueForAll(item => check.Add(item) is null) && items.OfType<StreamItem.Entry>().Count() == stream.Length
            ? Members.OfSorted(
                ObjectType.Stream, items.SelectMany(item => item.ToCells()).OrderBy(cell => cell.Name, BytesComparer.Order))
            : null;
    }
}
