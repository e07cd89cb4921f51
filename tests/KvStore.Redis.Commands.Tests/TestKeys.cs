using System.Text;

namespace KvStore.Redis.Commands.Tests;

/// <summary>In-memory keys on which commands run sequentially. Strings represent bytes (Latin-1).</summary>
internal sealed class TestKeys
{
    public const int MaxValueBytes = 1000;

    private readonly Dictionary<string, KeyValue> _held = [];

    public TestKeys()
    {
    }

    public TestKeys(TestKeys other) => _held = new Dictionary<string, KeyValue>(other._held);

    public KeyValue this[string key]
    {
        get => _held.GetValueOrDefault(key);
        set => _held[key] = value;
    }

    public static Invocation Read(params string[] command) =>
        new(command[0], [.. command.Skip(1).Select(Bytes)]);

    public static ReadOnlyMemory<byte> Bytes(string text) => Encoding.Latin1.GetBytes(text);

    public static CommandContext At(long now, ulong random = 0) => new(now, random, MaxValueBytes);

    /// <summary>Runs a command and returns the reply in redis-server's format.</summary>
    public string Ask(long now, params string[] command) => Resp.Of(Run(Read(command), At(now)));

    public Reply Run(Invocation invocation, CommandContext at)
    {
        if (!CommandTable.TryParse(invocation, out var command, out var wrong)) return wrong;
        var keys = new KeyValues();
        var named = command.KeysIn(invocation).Select(key => Encoding.Latin1.GetString(key.Span)).ToList();
        foreach (var key in named) keys.Add(Bytes(key), this[key]);
        var answer = keys.Run(command, invocation, at);
        foreach (var key in named) this[key] = keys.ChangeOf(Bytes(key)) ?? this[key];
        return answer;
    }
}
