namespace KvStore.Simulator.Redis.Ordering;

/// <summary>
/// Short rounds in which all connections write the same two new keys at once, for <see cref="SerialSearch"/>. For example,
/// <c>SET x 1; SET y 1</c> beside <c>SET y 2; SET x 2</c> must not leave x=1 and y=2.
/// </summary>
/// <param name="next">Returns a random number below a bound.</param>
internal sealed class CrossedLoad(Func<int, int> next)
{
    private const int MaxDepth = 3;

    /// <summary>Written numbers differ by more than the increments of a round can add.</summary>
    private const int ValueStep = 100;

    private int _rounds;
    private int _values;

    /// <summary>Runs one round, and returns its history.</summary>
    public async Task<List<PipelinedCall>> Run(IReadOnlyList<RecordedConnection> connections)
    {
        _rounds++;
        string[] keys = [$"x{_rounds}", $"y{_rounds}"];
        var pipelines = await Task.WhenAll(connections.Select(connection => connection.Send(NextPipeline(keys))));
        var result = await connections[0].Send([[$"GET {keys[0]}"], [$"GET {keys[1]}"]]);
        return [.. pipelines.SelectMany(calls => calls), .. result];
    }

    private List<string[]> NextPipeline(string[] keys) =>
        [.. Enumerable.Range(0, 1 + next(MaxDepth)).Select(_ => NextCall(keys))];

    private string[] NextCall(string[] keys)
    {
        var first = next(2);
        var one = keys[first];
        var other = keys[1 - first];
        return next(12) switch
        {
            < 3 => [$"SET {one} {NextValue()}"],
            < 5 => [$"INCR {one}"],
            5 => [$"GET {one}"],
            6 or 7 => [$"MSET {one} {NextValue()} {other} {NextValue()}"],
            8 => [$"MGET {one} {other}"],
            9 => [$"{Either("DEL", "UNLINK")} {one} {other}"],
            10 => [$"{Either("EXISTS", "TOUCH")} {one} {other}"],
            _ => [$"INCR {one}", $"INCR {other}"],
        };
    }

    private int NextValue() => ValueStep * ++_values;

    private string Either(string one, string other) => next(2) == 0 ? one : other;
}
