using System.Globalization;
using System.Net;

namespace KvStore.Benchmarks.Faults;

/// <summary>The commands of the load, which has equal shares of them.</summary>
internal enum RequestKind
{
    Get,
    Set,
    Increment,
    HashSet,
    StrongIncrement,
}

/// <summary>
/// One request of the load and its outcome. Times are seconds since the load began. A write stores its own number, so that the
/// final value of a key identifies the request that wrote it. One thread at a time uses a request.
/// </summary>
/// <param name="Field">The field of a hash; otherwise empty.</param>
internal sealed record Request(int Number, RequestKind Kind, string Key, string Field)
{
    public const int Kinds = 5, Strings = 5000;

    private const int Counters = 1000, Hashes = 1000, Fields = 4, ValueBytes = 100;
    private static readonly TimeSpan ReplyWithin = TimeSpan.FromSeconds(10);

    public double Due { get; init; }

    public double Ended { get; set; }

    public string? Error { get; set; }

    /// <summary>The value that an increment returned.</summary>
    public long? Result { get; private set; }

    public double Latency => Ended - Due;

    public bool IsStrong => Kind == RequestKind.StrongIncrement;

    /// <summary>Returns a request for a uniformly chosen key that starts with the prefix.</summary>
    public static Request Choose(int number, string prefix, Random random) => (RequestKind)(number % Kinds) switch
    {
        (RequestKind.Get or RequestKind.Set) and var kind => new(number, kind, StringKey(prefix, random.Next(Strings)), ""),
        RequestKind.HashSet => new(number, RequestKind.HashSet, $"{prefix}:h{random.Next(Hashes)}", $"f{random.Next(Fields)}"),
        var kind => new(number, kind, $"{prefix}:c{random.Next(Counters)}", ""),
    };

    public static string StringKey(string prefix, int index) => $"{prefix}:s{index}";

    public static RespConnection Connect(IPEndPoint endpoint, bool isStrong)
    {
        var connection = new RespConnection(endpoint) { ReplyWithin = ReplyWithin };
        if (!isStrong || connection.Call("KV.USE", StrongKeysBucket.Name).Error is not { } error) return connection;
        connection.Dispose();
        throw new IOException($"{endpoint} refused the strong bucket: {error}");
    }

    /// <summary>Returns the number in a reply, or null if it has none.</summary>
    public static long? NumberIn(RespAnswer answer) =>
        long.TryParse(answer.Value.Span, CultureInfo.InvariantCulture, out var number) ? number : null;

    public void Send(RespConnection connection)
    {
        var answer = Kind switch
        {
            RequestKind.Get => connection.Call("GET", Key),
            RequestKind.Set => connection.Call("SET", Key, Value()),
            RequestKind.HashSet => connection.Call("HSET", Key, Field, Value()),
            _ => connection.Call("INCR", Key),
        };
        Error = answer.Error;
        Result = NumberIn(answer);
    }

    /// <summary>Reads the current value of what this request wrote.</summary>
    public RespAnswer ReadBack(RespConnection connection) =>
        Kind == RequestKind.HashSet ? connection.Call("HGET", Key, Field) : connection.Call("GET", Key);

    private string Value() => $"{Number}".PadLeft(ValueBytes, '0');
}
