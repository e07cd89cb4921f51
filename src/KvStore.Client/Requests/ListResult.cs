using KvStore.Core.Calls;
using KvStore.Wire;

namespace KvStore.Client.Requests;

/// <summary>A page of keys, or the reason why the listing failed. Pure.</summary>
internal sealed record ListResult(ListOutcome? Page, string Problem, bool IsLate = false) : ILocalMessage
{
    public static ListResult Of(ReplyVerdict? last) => last?.Answer switch
    {
        ClientProtocol.KeysListed { Outcome: { Result: GetResult.Done } page } => new(page, ""),
        ClientProtocol.KeysListed { Outcome.Result: GetResult.QuorumImpossible } => new(null, "Too few replicas can answer."),
        ClientProtocol.KeysListed => new(null, "Too few replicas answered in time.", IsLate: true),
        ClientProtocol.Busy => new(null, "The nodes have too many requests."),
        ClientProtocol.BadRequest bad => new(null, bad.Text),
        _ => new(null, NoReply.Text, IsLate: true),
    };
}
