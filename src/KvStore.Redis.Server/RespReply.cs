using KvStore.Redis.Commands;

namespace KvStore.Redis.Server;

/// <summary>
/// A command's reply in RESP types. The set of cases is closed: the writer handles each one in both protocol versions.
/// </summary>
internal abstract record RespReply
{
    /// <summary>The memory overhead of an item.</summary>
    private const int ItemSize = 32;

    private RespReply()
    {
    }

    public static readonly RespReply Ok = new Simple("OK");
    public static readonly RespReply Null = new Nothing();
    public static readonly RespReply NullArray = new Nothing(IsArray: true);
    public static readonly RespReply Zero = new Integer(0);
    public static readonly RespReply One = new Integer(1);
    public static readonly RespReply Empty = new Array([]);

    /// <summary>Writes nothing. It is for a command whose connection is closing.</summary>
    public static readonly RespReply None = new Encoded(ReadOnlyMemory<byte>.Empty);

    public static RespReply OfText(string text) => new Bulk(System.Text.Encoding.UTF8.GetBytes(text));

    /// <summary>The approximate size in memory, in bytes.</summary>
    public long Size => ItemSize + this switch
    {
        Bulk bulk => bulk.Bytes.Length,
        Simple or Integer => 0,
        Encoded encoded => encoded.Bytes.Length,
        Verbatim verbatim => verbatim.Text.Length,
        Array { Items: PackedBulks bulks } => (ItemSize * bulks.Count) + bulks.Strings.ValueBytes,
        Array array => array.Items.Sum(item => item.Size),
        Push push => push.Items.Sum(item => item.Size),
        Map map => map.Entries.Sum(entry => entry.Key.Size + entry.Value.Size),
        Marked marked => marked.Plain.Size,
        _ => 0,
    };

    /// <summary>A status line without line breaks: "+OK".</summary>
    public sealed record Simple(string Text) : RespReply;

    /// <summary>
    /// An error line: code first ("ERR", "TRYAGAIN"), then what happened, whether anything changed, what to do.
    /// </summary>
    public sealed record Error(string Code, string Text) : RespReply;

    public sealed record Integer(long Value) : RespReply;

    public sealed record Bulk(ReadOnlyMemory<byte> Bytes) : RespReply;

    /// <summary>A null. RESP2 writes a bulk string or an array of length -1; RESP3 has a null type.</summary>
    public sealed record Nothing(bool IsArray = false) : RespReply;

    public sealed record Array(IReadOnlyList<RespReply> Items) : RespReply;

    /// <summary>An out-of-band message. RESP2 writes it as an array.</summary>
    public sealed record Push(IReadOnlyList<RespReply> Items) : RespReply;

    /// <summary>Any number of replies that are already in the connection's protocol version.</summary>
    public sealed record Encoded(ReadOnlyMemory<byte> Bytes) : RespReply;

    /// <summary>Raw output that is produced as the client reads it. Only a command outside a transaction may return it.</summary>
    public sealed record Streamed(IAsyncEnumerable<ReadOnlyMemory<byte>> Chunks) : RespReply;

    /// <summary>Name-value pairs. RESP2 writes them as one array of alternating names and values.</summary>
    public sealed record Map(IReadOnlyList<KeyValuePair<RespReply, RespReply>> Entries) : RespReply;

    /// <summary>Human-readable text. RESP2 writes it as a bulk string.</summary>
    public sealed record Verbatim(string Text) : RespReply;

    /// <summary>A reply with a RESP3 type. RESP2 writes <paramref name="Plain"/>.</summary>
    public sealed record Marked(ReplyMark Mark, RespReply Plain) : RespReply;
}
