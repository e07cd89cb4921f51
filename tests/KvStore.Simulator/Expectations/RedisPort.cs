namespace KvStore.Simulator.Expectations;

/// <summary>Sends requests as Redis commands.</summary>
/// <param name="ask">Sends a command to a node. Returns the text of the reply, which is null for nil and begins with "-" for an
/// error. Without a reply it returns <see cref="NoReply"/> or <see cref="NotSent"/>.</param>
internal sealed class RedisPort(Func<int, string[], Task<string?>> ask) : IUserPort
{
    public const string NoReply = "-UNKNOWN no reply", NotSent = "-TRYAGAIN no connection";

    public string Name => "Redis";

    public IReadOnlyList<Verb> Verbs { get; } =
    [
        Verb.Get, Verb.Set, Verb.Set, Verb.Set, Verb.SetMany, Verb.Delete, Verb.GetAndDelete, Verb.SetIfAbsent, Verb.SetIfAbsent,
        Verb.Increment, Verb.GetCounter, Verb.IncrementField, Verb.GetField,
    ];

    public async Task<UserReply> Send(int node, IReadOnlyList<UserRequest> requests)
    {
        var reply = await ask(node, CommandOf(requests));
        if (reply is ['-', .. var error]) return FailureOf(error);
        return requests[0].Verb switch
        {
            Verb.Set or Verb.SetMany => UserReply.Acknowledged,
            Verb.SetIfAbsent => reply is null ? UserReply.Present : UserReply.Acknowledged,
            Verb.Delete => reply == "0" ? UserReply.Latest(null) : UserReply.Acknowledged with { FoundValue = true },
            _ => UserReply.Latest(reply),
        };
    }

    private static UserReply FailureOf(string error) => error.Split(' ')[0] switch
    {
        "TRYAGAIN" or "BUSY" or "LOADING" or "OOM" => UserReply.Refused(error),
        "UNKNOWN" => UserReply.Unknown(error),
        _ => throw new InvalidOperationException($"No fault explains the error {error}"),
    };

    private static string[] CommandOf(IReadOnlyList<UserRequest> requests)
    {
        var request = requests[0];
        string[] expiry = request.TimeToLive is { } life ? ["PX", $"{(long)life.TotalMilliseconds}"] : [];
        return request.Verb switch
        {
            Verb.Get or Verb.GetCounter => ["GET", request.Key],
            Verb.Set => ["SET", request.Key, request.Value!, .. expiry],
            Verb.SetIfAbsent => ["SET", request.Key, request.Value!, "NX", .. expiry],
            Verb.SetMany => ["MSET", .. requests.SelectMany(one => (string[])[one.Key, one.Value!])],
            Verb.Delete => ["DEL", request.Key],
            Verb.GetAndDelete => ["GETDEL", request.Key],
            Verb.Increment => ["INCRBY", request.Key, $"{request.Amount}"],
            Verb.IncrementField => ["HINCRBY", request.Key, UserRequest.Field, $"{request.Amount}"],
            Verb.GetField => ["HGET", request.Key, UserRequest.Field],
            _ => throw new ArgumentException($"Redis has no command for {request}."),
        };
    }
}
