using System.Collections;
using System.Diagnostics;
using KvStore.Ports.Keys;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Server;

/// <summary>Converts command replies to RESP types.</summary>
internal static class Replies
{
    private const int MaxCopiedItems = 4096;

    public static RespReply Of(Reply reply) => reply switch
    {
        Reply.Status { Word: "OK" } => RespReply.Ok,
        Reply.Status status => new RespReply.Simple(status.Word),
        Reply.Error error => Of(error),
        Reply.Integer integer => RespArguments.Integer(integer.Value),
        Reply.Bytes bytes => new RespReply.Bulk(bytes.Value),
        Reply.Nothing => RespReply.Null,
        Reply.List { Items: PackedStrings strings } => new RespReply.Array(new PackedBulks(strings)),
        Reply.List { Items.Count: > MaxCopiedItems } large => new RespReply.Array(new ConvertedItems(large.Items)),
        Reply.List list => new RespReply.Array([.. list.Items.Select(Of)]),
        Reply.Map map => new RespReply.Map(
            [.. map.Entries.Select(entry => KeyValuePair.Create(RespReply.OfText(entry.Key), Of(entry.Value)))]),
        Reply.Marked { Mark: ReplyMark.NoList } => RespReply.NullArray,
        Reply.Marked marked => new RespReply.Marked(marked.Mark, Of(marked.Plain)),
        _ => throw new UnreachableException(),
    };

    public static RespReply Of(Outcome<Reply> outcome) =>
        outcome.TryGet(out var reply, out var problem) ? Of(reply) : RespArguments.Error(problem);

    public static RespReply.Error Of(Reply.Error error) => new(error.Code, error.Text);

    /// <summary>Converts each item when it is used, so that a long reply is in memory only once.</summary>
    private sealed class ConvertedItems(IReadOnlyList<Reply> items) : IReadOnlyList<RespReply>
    {
        public int Count => items.Count;

        public RespReply this[int index] => Of(items[index]);

        public IEnumerator<RespReply> GetEnumerator() => items.Select(Of).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
