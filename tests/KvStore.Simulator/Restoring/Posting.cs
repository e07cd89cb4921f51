using KvStore.Core.Calls;

namespace KvStore.Simulator.Restoring;

/// <summary>One atomic write, which adds an entry with its id to each of some accounts.</summary>
/// <param name="Book">The bucket, table or journal of the accounts.</param>
internal sealed record Posting(string Book, string Id, (string Account, int Amount)[] Legs, DateTimeOffset Sent)
{
    public RequestResult Result { get; private set; } = RequestResult.Unknown;

    public DateTimeOffset Ended { get; private set; }

    /// <summary>The posting as a Redis transaction. An account is a hash of entries, and a counter with their sum.</summary>
    public string[] Commands =>
    [
        "MULTI",
        .. Legs.Select(leg => $"HINCRBY {leg.Account} {Id} {leg.Amount}"),
        .. Legs.Select(leg => $"INCRBY {{{leg.Account}}} {leg.Amount}"),
        "EXEC",
    ];

    /// <summary>The updates of a table transaction, as JSON members in single quotes. Each moves its item in the index.</summary>
    public IEnumerable<string> Updates => Legs.Select(leg =>
        $"'Key':{{'pk':{{'S':'{leg.Account}'}},'sk':{{'N':'0'}}}},'UpdateExpression':'ADD n :n, {Id} :n SET g = :g, l = :g',"
        + $"'ExpressionAttributeValues':{{':n':{{'N':'{leg.Amount}'}},':g':{{'S':'{Id}'}}}}");

    public void End(RequestResult result, DateTimeOffset now)
    {
        Result = result;
        Ended = now;
    }

    public override string ToString() =>
        $"{Id} in {Book} {string.Join(' ', Legs)}, sent at {Sent:mm:ss.fff}, {Result} at {Ended:mm:ss.fff}";
}
