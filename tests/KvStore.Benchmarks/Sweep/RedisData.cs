namespace KvStore.Benchmarks.Sweep;

/// <summary>Loads the data of the sweep through a Redis connection. Each collection has the same number of members.</summary>
internal sealed class RedisData(RespConnection connection, int size)
{
    public const string Value = "0123456789012345678901234567890123456789";

    private const int Bulk = 1000;

    public int Size => size;

    /// <summary>Returns the name of a member. Their order is unrelated to that of their numbers and scores.</summary>
    public static string Member(int number) => $"m{(uint)number * 2_654_435_761:x8}";

    public void Send(string command) => connection.Require(command.Split(' '));

    /// <summary>Empties the bucket, and loads everything. The keys that begin with {s} share a partition.</summary>
    public void LoadAll()
    {
        Send("FLUSHDB");
        Keys(options: "");
        Add("HSET {s}hash", size, number => $"{Member(number)} {Value}");
        Add("SADD {s}set", size, Member);
        Add("SADD {s}few", 100, Member);
        Add("SADD few", 100, Member);
        Add("PFADD {s}hll", size, Member);
        Add("GEOADD {s}geo", size, number => $"{number % 300 - 150} {number / 300 % 160 - 80} {Member(number)}");
        Add("RPUSH {s}numbers", size, number => $"{(uint)number * 2_654_435_761 % 1_000_000}");
        List(size);
        SortedSet(size);
        Stream(size);
        Send($"SET {{s}}large {new string('x', 10 * size)}");
    }

    public void Keys(string options) =>
        Pipeline(Enumerable.Range(0, size).Select(number => $"SET key:{Member(number)} {Value} {options}".TrimEnd()));

    public void List(int count) => Add("RPUSH {s}list", count, _ => Value);

    /// <summary>Adds the members with the lowest scores.</summary>
    public void SortedSet(int count) => Add("ZADD {s}zset", count, number => $"{number} {Member(number)}");

    public void Stream(int count) => Pipeline(Enumerable.Repeat($"XADD {{s}}stream * field {Value}", count));

    /// <summary>Creates a group to which a tenth of the stream has been delivered.</summary>
    public void Group(string name)
    {
        Send($"XGROUP CREATE {{s}}stream {name} 0");
        Pipeline(Enumerable.Repeat($"XREADGROUP GROUP {name} reader COUNT {Bulk} STREAMS {{s}}stream >", size / 10 / Bulk));
    }

    private void Add(string command, int count, Func<int, string> member)
    {
        foreach (var numbers in Enumerable.Range(0, count).Chunk(Bulk))
            Send($"{command} {string.Join(' ', numbers.Select(member))}");
    }

    private void Pipeline(IEnumerable<string> commands)
    {
        foreach (var chunk in commands.Chunk(Bulk / 2))
        {
            foreach (var command in chunk) connection.Write(command.Split(' '));
            connection.Flush();
            var errors = Array.ConvertAll(chunk, _ => RespAnswer.Of(connection.Read()).Error);
            if (errors.OfType<string>().FirstOrDefault() is { } error) throw new IOException($"Loading has failed: {error}");
        }
    }
}
