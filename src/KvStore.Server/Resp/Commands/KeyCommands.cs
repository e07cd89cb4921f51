using KvStore.Commands;

namespace KvStore.Server.Resp.Commands;

/// <summary>Commands on one key, or on several that live together, as this door says them; what they do is <see cref="CommandList"/>'s.</summary>
internal static class KeyCommands
{
    private const CommandFlags Reads = CommandFlags.ReadOnly | CommandFlags.Fast, Writes = CommandFlags.Write | CommandFlags.Fast;

    private const Fidelity Exact = Fidelity.Exact, Eventual = Fidelity.Eventual;

    private static readonly (string Name, CommandFlags Flags, Fidelity InEventual, Fidelity InStrong, string Summary)[] Known =
    [
        ("GET", Reads, Exact, Exact, "The value; of siblings the latest."),
        ("SET", CommandFlags.Write, Exact, Exact, "Sets the value. With NX, XX, GET or KEEPTTL it reads first: eventual outside strong buckets."),
        ("SETEX", CommandFlags.Write, Exact, Exact, "Sets the value, to go after so many seconds."),
        ("PSETEX", CommandFlags.Write, Exact, Exact, "Sets the value, to go after so many milliseconds."),
        ("SETNX", Writes, Eventual, Exact, "Sets the value if there is none."),
        ("GETSET", Writes, Eventual, Exact, "Sets the value and answers the one before."),
        ("GETDEL", Writes, Eventual, Exact, "Deletes the value and answers it."),
        ("GETEX", Writes, Eventual, Exact, "The value, and another expiry for it."),
        ("STRLEN", Reads, Exact, Exact, "How many bytes the value has."),
        ("APPEND", Writes, Eventual, Exact, "Appends to the value; answers its length."),
        ("INCR", Writes, Eventual, Exact, "Adds one."),
        ("DECR", Writes, Eventual, Exact, "Takes one away."),
        ("INCRBY", Writes, Eventual, Exact, "Adds so much."),
        ("DECRBY", Writes, Eventual, Exact, "Takes so much away."),
        ("EXPIRE", Writes, Eventual, Exact, "Lets the key go after so many seconds."),
        ("PEXPIRE", Writes, Eventual, Exact, "Lets the key go after so many milliseconds."),
        ("EXPIREAT", Writes, Eventual, Exact, "Lets the key go at a time, in seconds since 1970."),
        ("PEXPIREAT", Writes, Eventual, Exact, "Lets the key go at a time, in milliseconds since 1970."),
        ("PERSIST", Writes, Eventual, Exact, "Lets the key stay."),
        ("TTL", Reads, Exact, Exact, "In how many seconds the key goes."),
        ("PTTL", Reads, Exact, Exact, "In how many milliseconds the key goes."),
        ("EXPIRETIME", Reads, Exact, Exact, "When the key goes, in seconds since 1970."),
        ("PEXPIRETIME", Reads, Exact, Exact, "When the key goes, in milliseconds since 1970."),
        ("TYPE", Reads, Exact, Exact, "string, hash, list, set, zset or none."),
        ("MSETNX", CommandFlags.Write, Eventual, Exact, "Sets several values if none of the keys has one. The keys must live together."),
        ("RENAME", CommandFlags.Write, Eventual, Fidelity.Refused, "Moves the value and its expiry to another key. The keys must live together."),
        ("RENAMENX", Writes, Eventual, Fidelity.Refused, "As RENAME, if the other key has no value."),
        ("COPY", CommandFlags.Write, Eventual, Fidelity.Refused, "Copies the value and its expiry to another key. The keys must live together. [REPLACE]"),
    ];

    public static IEnumerable<RespCommandInfo> All(KeyAccess keys) =>
        from command in Known
        let definition = CommandList.Find(command.Name)!
        select new RespCommandInfo(
            command.Name, definition.Arity, definition.Keys, command.Flags, command.InEventual, command.InStrong, command.Summary, keys.Run)
        {
            Resolve = KeyAccess.AsSent,
        };
}
