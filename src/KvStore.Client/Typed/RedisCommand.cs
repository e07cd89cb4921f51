using KvStore.Core.Identity;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Objects;
using KvStore.Redis.Commands.Streams;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Client.Typed;

/// <summary>A valid Redis command of an application, with its own copy of the arguments. Immutable.</summary>
internal sealed class RedisCommand
{
    private readonly CommandTableEntry _definition;

    private RedisCommand(CommandTableEntry definition, Invocation invocation, Key[] keys)
    {
        _definition = definition;
        Invocation = invocation;
        Keys = keys;
    }

    public Invocation Invocation { get; }

    /// <summary>The keys that it names. There is at least one.</summary>
    public IReadOnlyList<Key> Keys { get; }

    public bool IsScript => IsScriptName(Invocation.Name);

    /// <summary>No script counts as a read, because it can publish a message, which a retry would repeat.</summary>
    public bool OnlyReads => !IsScript && _definition.Has(CommandFlags.Reads) && !_definition.IsWrite;

    /// <summary>Whether it may use keys that it does not name, as SORT does with a pattern.</summary>
    public bool FindsKeys => _definition.MayUseUndeclaredKeys(Invocation.Arguments);

    public bool IsOnHash => _definition.Group == "hash";

    /// <exception cref="ArgumentException">A Redis port would refuse the command, or only a Redis port can run it.</exception>
    public static RedisCommand Parse(string command, IEnumerable<KvValue> arguments)
    {
        ArgumentNullException.ThrowIfNull(command);
        ArgumentNullException.ThrowIfNull(arguments);
        var invocation = new Invocation(
            command.ToUpperInvariant(), [.. arguments.Select(argument => (ReadOnlyMemory<byte>)argument.Bytes.ToArray())]);
        var name = invocation.Name;
        var definition = CommandTable.Find(name);
        if (definition is null || (definition.Has(CommandFlags.Internal) && !IsScriptName(name)))
            throw new ArgumentException(
                $"'{command}' is not a Redis command on keys. Nothing was sent. Pass each word of a command as its own argument, "
                + "run scripts with EVAL, and send other commands to the Redis port.",
                nameof(command));

        KvClient.CheckSize(invocation);
        if (!CommandTable.TryParseAs(definition, invocation, out var parsed, out var wrong))
            throw new ArgumentException($"{name} is invalid: {wrong.Text}. Nothing was sent.", nameof(arguments));

        // A leader runs such a command without waiting, as in a script.
        if (Blocks(definition, invocation))
            throw new ArgumentException(
                $"{name} would block, which only the Redis port can do. Nothing was sent. Use the form that does not block, and "
                + "wait for a change with WatchAsync.",
                nameof(command));
        if (name is "MOVE" or "COPY" && KeyTransfer.Parse(new Arguments(invocation)).Database is not null)
            throw new ArgumentException(
                $"Only the Redis port can run {name} between databases. Nothing was sent. Send it there.", nameof(command));
        Key[] keys = [.. parsed.KeysIn(invocation).Select(KeyOf).Distinct()];
        return keys.Length > 0
            ? new RedisCommand(definition, invocation, keys)
            : throw new ArgumentException($"{name} names no key. Nothing was sent. Declare at least one.", nameof(arguments));

        Key KeyOf(ReadOnlyMemory<byte> bytes) => Key.TryCreate(bytes, out var key, out var invalid)
            ? key
            : throw new ArgumentException($"{invalid} Nothing was sent.", nameof(arguments));
    }

    private static bool IsScriptName(string name) => name is "EVAL" or "EVAL_RO";

    private static bool Blocks(CommandTableEntry definition, Invocation invocation) => invocation.Name is "XREAD" or "XREADGROUP"
        ? StreamRead.Parse(new Arguments(invocation)).Timeout is not null
        : BlockingPop.All.Contains(definition);
}
