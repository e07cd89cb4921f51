using System.Text;
using KvStore.Client;
using KvStore.Core.Identity;

namespace KvStore.Simulator.Expectations;

/// <summary>Sends requests through the .NET client.</summary>
/// <param name="client">A connected client.</param>
/// <param name="bucket">The bucket of the keys.</param>
/// <param name="wallClock">The clock of the client's machine.</param>
internal sealed class DotnetPort(KvClient client, BucketName bucket, Func<DateTimeOffset> wallClock) : IUserPort
{
    public string Name => ".NET";

    public bool ChoosesNode => true;

    public IReadOnlyList<Verb> Verbs { get; } =
    [
        Verb.Get, Verb.Set, Verb.Set, Verb.Delete, Verb.SetWithContext, Verb.SetWithContext, Verb.DeleteWithContext,
        Verb.SetIfAbsent, Verb.SetIfUnchanged, Verb.Increment, Verb.IncrementField,
    ];

    public Task<UserReply> Send(int node, IReadOnlyList<UserRequest> requests) => requests[0].Verb switch
    {
        Verb.Get => Get(requests[0]),
        Verb.Increment => Increment(requests[0]),
        Verb.IncrementField => IncrementField(requests[0]),
        _ => Write(requests[0]),
    };

    private static UserReply ReplyOf(WriteStatus status, string problem) => status switch
    {
        WriteStatus.Done => UserReply.Acknowledged,
        WriteStatus.NotDone or WriteStatus.Mismatch => UserReply.Refused(problem),
        WriteStatus.Unknown => UserReply.Unknown(problem),
        _ => throw new InvalidOperationException($"No fault explains {status}: {problem}"),
    };

    private async Task<UserReply> Get(UserRequest request)
    {
        var read = await client.GetAsync(request.Key, new GetOptions { Bucket = bucket });
        if (!read.IsKnown) return UserReply.Refused(read.Problem);
        var values = read.Siblings.Select(value => Encoding.UTF8.GetString(value.Span));
        return UserReply.Siblings(values, Convert.ToBase64String(read.Context.Bytes.Span));
    }

    private async Task<UserReply> Increment(UserRequest request)
    {
        var sum = await client.IncrementAsync(request.Key, request.Amount, new PutOptions { Bucket = bucket });
        return sum.IsDone ? UserReply.Latest($"{sum.Value}") : ReplyOf(sum.Status, sum.Problem);
    }

    private async Task<UserReply> IncrementField(UserRequest request)
    {
        var sum = await client.Hash(request.Key, bucket).IncrementAsync(UserRequest.Field, request.Amount);
        return sum.Status switch
        {
            ObjectStatus.Done => UserReply.Latest($"{sum.Value}"),
            ObjectStatus.NotDone => UserReply.Refused(sum.Problem),
            ObjectStatus.Unknown => UserReply.Unknown(sum.Problem),
            _ => throw new InvalidOperationException($"No fault explains {sum}"),
        };
    }

    private async Task<UserReply> Write(UserRequest request)
    {
        var options = new PutOptions { Bucket = bucket, ExpiresAt = wallClock() + request.TimeToLive };
        var context = CausalToken.FromBytes(Convert.FromBase64String(request.Basis?.Reply.Context ?? ""));
        var written = await (request.Verb switch
        {
            Verb.Set => client.OverwriteAsync(request.Key, request.Value!, options),
            Verb.SetWithContext => client.PutAsync(request.Key, request.Value!, context, options),
            Verb.SetIfAbsent => client.PutIfAbsentAsync(request.Key, request.Value!, options),
            Verb.SetIfUnchanged => client.PutIfUnchangedAsync(request.Key, request.Value!, context, options),
            Verb.Delete or Verb.DeleteWithContext => client.DeleteAsync(request.Key, context, options),
            _ => throw new ArgumentException($"The client has no method for {request}."),
        });
        var hasFoundValue = request.Verb == Verb.SetIfAbsent && written.Status == WriteStatus.Mismatch;
        return hasFoundValue ? UserReply.Present : ReplyOf(written.Status, written.Problem);
    }
}
