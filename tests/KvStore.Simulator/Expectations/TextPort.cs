namespace KvStore.Simulator.Expectations;

/// <summary>Sends the get, put and delete of <c>ClusterClient</c> and of the console, whose errors are only text.</summary>
/// <param name="name">The name of the port.</param>
/// <param name="ask">Sends the verb, the key and any value to a node. Returns the values of a get, or else the error.</param>
internal sealed class TextPort(string name, Func<int, string[], Task<(string[] Values, string? Error)>> ask) : IUserPort
{
    public const string NoReply = "No reply.", NotSent = "No connection. Nothing was sent.";

    public string Name => name;

    public bool HasExpiry => false;

    public bool ChoosesNode { get; init; }

    public IReadOnlyList<Verb> Verbs { get; } = [Verb.Get, Verb.Set, Verb.Set, Verb.Delete];

    public async Task<UserReply> Send(int node, IReadOnlyList<UserRequest> requests)
    {
        var request = requests[0];
        string[] words = request.Verb switch
        {
            Verb.Get => ["get", request.Key],
            Verb.Set => ["put", request.Key, request.Value!],
            _ => ["delete", request.Key],
        };
        var (values, error) = await ask(node, words);
        if (error is null) return request.Verb == Verb.Get ? UserReply.Siblings(values) : UserReply.Acknowledged;
        var saysNothingChanged = error.Contains("nothing was", StringComparison.OrdinalIgnoreCase);
        return saysNothingChanged ? UserReply.Refused(error) : UserReply.Unknown(error);
    }
}
