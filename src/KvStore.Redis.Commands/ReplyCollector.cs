using System.Text;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Commands;

/// <summary>Collects several replies into one, within a size limit. One owner; not thread-safe.</summary>
internal sealed class ReplyCollector
{
    public static readonly Reply.Error TooLarge = new(
        "ERR",
        $"the replies together have more than {CommandLimits.MaxAtomicBytes} bytes; nothing was changed. "
        + "Ask for less at a time.");

    public const int MaxItems = CommandLimits.MaxAtomicBytes / ItemSize;

    /// <summary>The maximum overhead of a reply, in bytes.</summary>
    private const int ItemSize = 16;

    private readonly List<Reply> _replies = [];
    private long _bytes;

    public IReadOnlyList<Reply> All => _replies;

    /// <summary>Adds a reply. Returns false if the total exceeds the limit.</summary>
    public bool TryAdd(Reply reply)
    {
        _replies.Add(reply);
        return (_bytes += SizeOf(reply)) <= CommandLimits.MaxAtomicBytes;
    }

    /// <summary>Returns a bound on the size of an encoded reply.</summary>
    public static long SizeOf(Reply reply) => ItemSize + reply switch
    {
        Reply.Bytes bytes => bytes.Value.Length,
        Reply.Status status => Encoding.UTF8.GetByteCount(status.Word),
        Reply.Error error => Encoding.UTF8.GetByteCount(error.Code) + Encoding.UTF8.GetByteCount(error.Text),
        Reply.List { Items: PackedStrings strings } => (ItemSize * strings.Count) + strings.ValueBytes,
        Reply.List list => list.Items.Sum(SizeOf),
        Reply.Map map => map.Entries.Sum(entry => entry.Key.Length + SizeOf(entry.Value)),
        Reply.Marked marked => SizeOf(marked.Plain),
        _ => 0,
    };
}
