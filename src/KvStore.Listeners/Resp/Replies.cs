using System.Diagnostics;
using KvStore.Commands;
using KvStore.Listeners.Keys;

namespace KvStore.Listeners.Resp;

/// <summary>Converts command replies to RESP types.</summary>
internal static class Replies
{
    public static RespReply Of(Reply reply) => reply switch
    {
        Reply.Status { Word: "OK" } => RespReply.Ok,
        Reply.Status status => new RespReply.Simple(status.Word),
        Reply.Error error => Of(error),
        Reply.Integer integer => RespArguments.Integer(integer.Value),
        Reply.Bytes bytes => new RespReply.Bulk(bytes.Value),
        Reply.Nothing => RespReply.Null,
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
}
