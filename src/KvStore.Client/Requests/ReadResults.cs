using KvStore.Core.Calls;
using KvStore.Core.Causality;
using KvStore.Core.Objects;
using KvStore.Wire;

namespace KvStore.Client.Requests;

/// <summary>Converts a read's last reply into the application's result. Pure.</summary>
internal static class ReadResults
{
    public static ReadResult Of(ReplyVerdict? last, int attempts, ConflictPolicy policy, long wallMilliseconds) =>
        last?.Answer switch
        {
            ClientProtocol.GetDone { Result: GetResult.Done } done => Known(done, attempts, policy, wallMilliseconds),
            ClientProtocol.GetDone { Result: GetResult.QuorumImpossible } get => new ReadResult
            {
                Status = ReadStatus.QuorumImpossible,
                Tally = get.Tally,
                Attempts = attempts,
                Problem = $"Too few replicas can answer ({get.Tally}). Try again, or ask for fewer of them.",
            },
            ClientProtocol.GetDone get => new ReadResult
            {
                Status = ReadStatus.Timeout,
                Tally = get.Tally,
                Attempts = attempts,
                Problem = $"Too few replicas answered in time ({get.Tally}). Try again.",
            },
            ClientProtocol.Busy => new ReadResult
            {
                Status = ReadStatus.Busy,
                Attempts = attempts,
                Problem = "The nodes have too many requests. Try again a little later.",
            },
            ClientProtocol.BadRequest bad =>
                new ReadResult { Status = ReadStatus.Refused, Attempts = attempts, Problem = bad.Text },
            _ => new ReadResult
            {
                Status = ReadStatus.Timeout,
                Attempts = attempts,
                Problem = $"{NoReply.Text} Try again.",
            },
        };

    public static ReadResult Busy() => new()
    {
        Status = ReadStatus.Busy,
        Problem = "This client has too many requests in flight (MaxInFlight). Nothing was sent. Try again a little later.",
    };

    public static ReadResult BehindSession(ReadResult got) => got with
    {
        Status = ReadStatus.BehindSession,
        Siblings = [],
        Problem = "This session has seen newer data than the reachable nodes have. Try again, or read without the session. "
            + got.Problem,
    };

    private static ReadResult Known(ClientProtocol.GetDone done, int attempts, ConflictPolicy policy, long wallMilliseconds)
    {
        var shown = SiblingView.Shown(done.State, policy, wallMilliseconds);
        if (shown is [{ Type: var type }] && type != ObjectType.Bytes)
            return new ReadResult
            {
                Status = ReadStatus.WrongType,
                Type = type,
                Tally = done.Tally,
                Attempts = attempts,
                Problem = ObjectTypes.NoValue(type),
            };
        return new ReadResult
        {
            Status = shown.Count == 0 ? ReadStatus.Absent : ReadStatus.Found,
            Siblings = shown is [var only] ? [only.Value] : [.. shown.Select(sibling => sibling.Value)],
            Context = CausalToken.FromBytes(done.Context),
            Tally = done.Tally,
            Attempts = attempts,
        };
    }
}
