using System.Collections.Immutable;
using System.Globalization;

namespace KvStore.Simulator.Redis.Ordering;

/// <summary>The string keys of one Redis server, with the commands that <see cref="CrossedLoad"/> sends. Immutable.</summary>
internal sealed class StringModel
{
    public static readonly StringModel Empty = new(ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal));

    private static readonly RedisReply Ok = new('+', "OK");

    private readonly ImmutableSortedDictionary<string, string> _values;

    private StringModel(ImmutableSortedDictionary<string, string> values) => _values = values;

    /// <summary>Runs one command, or several as a transaction.</summary>
    public (StringModel After, RedisReply Reply) Run(IReadOnlyList<string> commands)
    {
        var values = _values.ToBuilder();
        var replies = commands.Select(command => Run(values, command.Split(' '))).ToArray();
        return (new StringModel(values.ToImmutable()), replies.Length == 1 ? replies[0] : new RedisReply('*', Items: replies));
    }

    public override string ToString() => string.Join(' ', _values);

    private static RedisReply Run(ImmutableSortedDictionary<string, string>.Builder values, string[] words)
    {
        switch (words)
        {
            case ["SET" or "MSET", .. var pairs]:
                foreach (var pair in pairs.Chunk(2)) values[pair[0]] = pair[1];
                return Ok;
            case ["INCR", var key]:
                values[key] = $"{long.Parse(values.GetValueOrDefault(key, "0"), CultureInfo.InvariantCulture) + 1}";
                return new RedisReply(':', values[key]);
            case ["GET", var key]:
                return Get(key);
            case ["MGET", .. var keys]:
                return new RedisReply('*', Items: Array.ConvertAll(keys, Get));
            case ["EXISTS" or "TOUCH", .. var keys]:
                return new RedisReply(':', $"{keys.Count(values.ContainsKey)}");
            case ["DEL" or "UNLINK", .. var keys]:
                var present = keys.Distinct().Count(values.ContainsKey);
                values.RemoveRange(keys);
                return new RedisReply(':', $"{present}");
            default:
                throw new ArgumentException($"The model lacks the command {string.Join(' ', words)}.");
        }

        RedisReply Get(string key) => values.TryGetValue(key, out var value) ? new RedisReply('$', value) : new RedisReply('_');
    }
}
