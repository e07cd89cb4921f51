using System.Text;
using KvStore.Core.Binary;

namespace KvStore.Core.Changes;

/// <summary>The reply to one read of a change feed.</summary>
/// <param name="Items">The events, in order.</param>
/// <param name="Position">The text of the <see cref="FeedPosition"/> that follows them.</param>
/// <param name="IsCurrent">Whether the nodes had no further changes, and no snapshot is under way.</param>
internal sealed record FeedPage(IReadOnlyList<FeedItem> Items, string Position, bool IsCurrent)
{
    /// <summary>Returns null if the bytes are malformed. The page shares their memory.</summary>
    public static FeedPage? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var items = new FeedItem[reader.Items()];
        for (var i = 0; i < items.Length; i++) items[i] = FeedItem.Read(ref reader);
        var page = new FeedPage(items, Encoding.ASCII.GetString(reader.Bytes().Span), reader.Flag());
        return reader.IsValid ? page : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        fields.Count(Items.Count);
        foreach (var item in Items) item.Write(fields);
        fields.Bytes(Encoding.ASCII.GetBytes(Position));
        fields.Flag(IsCurrent);
        return fields.Written;
    }
}
