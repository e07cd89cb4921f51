using System.Diagnostics;
using KvStore.Commands;

namespace KvStore.Server.Resp;

/// <summary>Commands' answers in RESP's types.</summary>
internal static class Replies
{
    public static RespReply Of(Answer answer) => answer switch
    {
        Answer.Status { Word: "OK" } => RespReply.Ok,
        Answer.Status status => new RespReply.Simple(status.Word),
        Answer.Error error => Of(error),
        Answer.Integer integer => Arguments.Integer(integer.Value),
        Answer.Bytes bytes => new RespReply.Bulk(bytes.Value),
        Answer.Nothing => RespReply.Null,
        Answer.List list => new RespReply.Array([.. list.Items.Select(Of)]),
        Answer.Map map => new RespReply.Map([.. map.Entries.Select(entry => KeyValuePair.Create(RespReply.OfText(entry.Key), Of(entry.Value)))]),
        Answer.Marked { Mark: AnswerMark.NoList } => RespReply.NullArray,
        Answer.Marked marked => new RespReply.Marked(marked.Mark, Of(marked.Plain)),
        _ => throw new UnreachableException(),
    };

    public static RespReply.Error Of(Answer.Error error) => new(error.Code, error.Text);
}
