using KvStore.Wire;

namespace KvStore.Client.Requests;

/// <summary>Converts the reply to a bucket change into the application's result. Pure.</summary>
internal static class BucketResults
{
    public static BucketResult Of(ReplyVerdict? last) => last?.Answer switch
    {
        ClientProtocol.BucketChanged { Outcome: ClientProtocol.BucketOutcome.Done } done =>
            new BucketResult { Status = WriteStatus.Done, Problem = done.Text },
        ClientProtocol.BucketChanged { Outcome: ClientProtocol.BucketOutcome.Refused } refused =>
            new BucketResult { Status = WriteStatus.NotDone, Problem = refused.Text },
        ClientProtocol.BucketChanged unknown => new BucketResult { Status = WriteStatus.Unknown, Problem = unknown.Text },
        ClientProtocol.Busy => new BucketResult
        {
            Status = WriteStatus.NotDone,
            Problem = "The node has too many requests. Nothing was changed. Try again a little later.",
        },
        ClientConnectionProtocol.Expired => new BucketResult
        {
            Status = WriteStatus.NotDone,
            Problem = "The node received the request after its timeout. Nothing was changed. Try again.",
        },
        ClientProtocol.BadRequest bad => new BucketResult { Status = WriteStatus.NotDone, Problem = bad.Text },
        _ => new BucketResult
        {
            Status = WriteStatus.Unknown,
            Problem = "The node has not answered in time. The change may still be made. List the buckets before you try again.",
        },
    };

    public static BucketResult Busy() => new()
    {
        Status = WriteStatus.NotDone,
        Problem = "This client has too many requests in flight (MaxInFlight). Nothing was sent. Try again a little later.",
    };
}
