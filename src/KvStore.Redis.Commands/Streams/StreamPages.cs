using KvStore.Core.Cells;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Streams;

/// <summary>
/// Pages through a stream's entries for display. Each is a member whose name is the ID as text, and whose value has the fields.
/// </summary>
internal static class StreamPages
{
    /// <summary>Returns the entries after an ID, where 0-0 selects the first page in either direction.</summary>
    public static (List<Member> Page, bool HasMore) Read(
        StreamDraft stream, StreamId after, bool backwards, long count, int maxBytes)
    {
        var entries = backwards ? stream.Between(StreamId.Zero, after.Previous ?? StreamId.Highest, backwards)
            : after.Next is { } first ? stream.Between(first, StreamId.Highest)
            : [];
        var page = new List<Member>();
        var bytes = 0L;
        foreach (var entry in entries)
        {
            bytes += Cell.Overhead + CellNames.EntrySize + entry.Encoded.Length;
            if (page.Count == count || (page.Count > 0 && bytes > maxBytes)) return (page, true);
            page.Add(new Member(entry.Id.ToText(), entry.Encoded));
        }
        return (page, false);
    }

    /// <summary>Returns the alternating names and values of a page's member.</summary>
    public static ReadOnlyMemory<byte>[] FieldsOf(Member member) => new StreamEntry(default, default, member.Value).Fields();
}
