using System.Text;

namespace KvStore.Benchmarks.Requests;

/// <summary>
/// The encoded commands of one operation, in which only some digits are replaced for each request: those of the key, those that
/// make each write differ from the stored value, and one that chooses a member. Immutable.
/// </summary>
internal sealed class CommandTemplate
{
    public const int ValueBytes = 100;

    private const string Key = "########", Noise = "%%%%%%", Member = "?";

    /// <summary>Hashes and sorted sets stay this small, so that a faster build is not measured on larger objects.</summary>
    private const int Members = 4;

    private readonly byte[] _bytes;
    private readonly int[] _keysAt;
    private readonly int _noiseAt, _memberAt;
    private readonly string[] _commands;

    private CommandTemplate(params string[] commands)
    {
        _commands = commands;
        var text = string.Concat(
            from command in commands
            let words = command.Split(' ')
            select $"*{words.Length}\r\n{string.Concat(words.Select(word => $"${word.Length}\r\n{word}\r\n"))}");
        Name = commands[0].Split(' ')[0];
        Replies = commands.Length;
        _bytes = Encoding.ASCII.GetBytes(text);
        _noiseAt = Find(Noise);
        _memberAt = Find(Member);
        var keysAt = new List<int>();
        for (var at = Find(Key); at >= 0; at = Find(Key, at + Key.Length)) keysAt.Add(at);
        _keysAt = [.. keysAt];

        int Find(string placeholder, int start = 0) => text.IndexOf(placeholder, start, StringComparison.Ordinal);
    }

    public static CommandTemplate Get { get; } = new($"GET key:{Key}");

    public static CommandTemplate Set { get; } = new($"SET key:{Key} {Value(Noise)}");

    public static CommandTemplate IncrementOne { get; } = new("INCR counter");

    /// <summary>The writes that are compared with SET. Each has keys of its own.</summary>
    public static IReadOnlyList<CommandTemplate> OtherWrites { get; } =
    [
        new($"INCR counter:{Key}"),
        new($"HSET hash:{Key} field{Member} {Value(Noise)}"),
        new($"LPUSH list:{Key} {Value(Noise)}"),
        new($"ZADD zset:{Key} 1{Noise} {Value(Member)}"),
    ];

    /// <summary>The writes that applications pipeline on one key. Each has keys of its own.</summary>
    public static IReadOnlyList<CommandTemplate> HotKeyWrites { get; } =
    [
        new($"INCR counter:{Key}"),
        new($"HSET hash:{Key} field{Member} {Value(Noise)}"),
        new($"RPUSH list:{Key} {Value(Noise)}"),
        new($"XADD stream:{Key} * field {Value(Noise)}"),
    ];

    /// <summary>The writes of one member of a large collection. The key's digits choose the member.</summary>
    public static IReadOnlyList<CommandTemplate> MemberWrites { get; } =
    [
        new($"HSET large-hash {Key} 1{Noise}"),
        new($"ZADD large-zset 1{Noise} {Key}"),

        // Adding a member that exists would write nothing, so this set grows.
        new($"SADD large-set {Key}:{Noise}"),
    ];

    public string Name { get; }

    public int Replies { get; }

    public bool EndsWithWait { get; private init; }

    public int Length => _bytes.Length;

    public static CommandTemplate SetOf(int valueBytes) => new($"SET key:{Key} {Noise.PadRight(valueBytes, 'x')}");

    /// <summary>Reads a key of <see cref="SetLarge"/>.</summary>
    public static CommandTemplate GetLarge(int valueBytes) => new($"GET large{valueBytes}:{Key}");

    /// <summary>Each size has keys of its own. The value is random text, so that compression gains little within it.</summary>
    public static CommandTemplate SetLarge(int valueBytes)
    {
        var random = new byte[valueBytes];
        new Random(valueBytes).NextBytes(random);
        var value = (Noise + Convert.ToBase64String(random))[..valueBytes];
        return new($"SET large{valueBytes}:{Key} {value}");
    }

    public static CommandTemplate SetMany(int keys) =>
        new($"MSET {string.Join(' ', Enumerable.Range(0, keys).Select(part => $"part{part}:{Key} {Value(Noise)}"))}");

    /// <summary>Reads the keys of <see cref="SetMany"/>.</summary>
    public static CommandTemplate GetMany(int keys) =>
        new($"MGET {string.Join(' ', Enumerable.Range(0, keys).Select(part => $"part{part}:{Key}"))}");

    public static CommandTemplate Push(string list, int elements) =>
        new($"RPUSH {list}:{Key} {string.Join(' ', Enumerable.Range(0, elements))}");

    /// <summary>Moves an element between lists of <see cref="Push"/>.</summary>
    public static CommandTemplate Move(string source, string destination) =>
        new($"LMOVE {source}:{Key} {destination}:{Key} LEFT RIGHT");

    /// <summary>Overwrites a field of one hash. The key's digits choose the field.</summary>
    public static CommandTemplate SetField(string hash) => new($"HSET {hash} {Key} 1{Noise}");

    /// <summary>Sets two keys in a transaction. The functions return their names for the number of a key.</summary>
    public static CommandTemplate Transaction(Func<string, string> one, Func<string, string> other) =>
        new("MULTI", $"SET {one(Key)} {Value(Noise)}", $"SET {other(Key)} {Value("")}", "EXEC");

    /// <summary>Adds a wait for one replica. Both commands are sent together, which saves a round trip.</summary>
    /// <param name="timeoutMilliseconds">0 for none.</param>
    public CommandTemplate AndWait(int timeoutMilliseconds) =>
        new([.. _commands, $"WAIT 1 {timeoutMilliseconds}"]) { EndsWithWait = true };

    /// <summary>Writes one request of <see cref="Length"/> bytes.</summary>
    public void Write(Span<byte> output, int key, ulong random)
    {
        _bytes.CopyTo(output);
        foreach (var at in _keysAt) WriteDigits(output.Slice(at, Key.Length), (uint)key);
        if (_noiseAt >= 0) WriteDigits(output.Slice(_noiseAt, Noise.Length), (uint)(random >> 32));
        if (_memberAt >= 0) output[_memberAt] = (byte)('0' + random % Members);
    }

    private static string Value(string start) => start.PadRight(ValueBytes, 'x');

    private static void WriteDigits(Span<byte> digits, uint number)
    {
        for (var i = digits.Length - 1; i >= 0; i--, number /= 10) digits[i] = (byte)('0' + number % 10);
    }
}
