namespace KvStore.Benchmarks.Requests;

/// <summary>One of the default tests of redis-benchmark.</summary>
/// <param name="Name">Its name in `--tests`, which is the program's own.</param>
/// <param name="Arguments">Make the program run only this test.</param>
/// <param name="Needs">The earlier tests that fill its key.</param>
internal sealed record RedisBenchmarkTest(string Name, string Title, string[] Arguments, string[] Needs)
{
    /// <summary>Enough to fill the list for the longest range.</summary>
    public const int MinRequests = 600;

    /// <summary>The collections that the tests create.</summary>
    public static readonly string[] Collections = ["mylist", "myset", "myhash", "myzset", "mystream"];

    private const string RangeFill = "lrange_fill";

    /// <summary>In the program's order.</summary>
    private static readonly RedisBenchmarkTest[] All =
    [
        Of("ping_inline"), Of("ping_mbulk"), Of("set"), Of("get", "set"), Of("incr"),
        Of("lpush"), Of("rpush"), Of("lpop", "lpush"), Of("rpop", "rpush"),
        Of("sadd"), Of("hset"), Of("spop", "sadd"), Of("zadd"), Of("zpopmin", "zadd"),
        new(RangeFill, "`LPUSH`, for `LRANGE`", ["-t", "lpush"], []), Range(100), Range(300), Range(500), Range(600),
        Of("mset"),
        // Older programs do not know this test.
        new("xadd", "`XADD`", ["XADD", "mystream", "*", "myfield", "xxx"], []),
    ];

    public static string Names => string.Join(", ", Selectable);

    private static string[] Selectable => [.. All.Select(test => test.Name).Where(name => name != RangeFill)];

    /// <summary>Returns the named tests and those that they need.</summary>
    public static IReadOnlyList<RedisBenchmarkTest> Select(string list)
    {
        if (list == "all") return All;
        var names = list.Split(',').Select(name => Options.OneOf("tests", name, Selectable)).ToHashSet();
        var needed = All.Where(test => names.Contains(test.Name)).SelectMany(test => test.Needs).ToHashSet();
        return [.. All.Where(test => names.Contains(test.Name) || needed.Contains(test.Name))];
    }

    private static RedisBenchmarkTest Of(string name, params string[] needs) =>
        new(name, $"`{name.ToUpperInvariant()}`", ["-t", name], needs);

    /// <summary>Spells out the command, because with -t the program would fill the list again before each range.</summary>
    private static RedisBenchmarkTest Range(int count) =>
        new($"lrange_{count}", $"`LRANGE_{count}`", ["LRANGE", "mylist", "0", $"{count - 1}"], [RangeFill]);
}
