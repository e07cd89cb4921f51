using KvStore.Core.Objects;

namespace KvStore.Redis.Commands;

/// <summary>
/// A command on one key, as a pure function from the key's value, the time and a random number to a change and a reply. The
/// caller applies the change, and may run the command again on another value if that fails.
/// <para>Invariants: (1) equal inputs give equal decisions on every node; (2) an expired value is treated as absent; (3) no value
/// above the size limit is written; (4) a decision that replies with an error changes nothing.</para>
/// </summary>
internal abstract record KeyCommand : ParsedCommand
{
    private protected KeyCommand()
    {
    }

    /// <summary>Whether the command reads the key's value, writes it, or both.</summary>
    public abstract AccessMode Access { get; }

    public override bool MayStoreValue => Access != AccessMode.Reads;

    /// <summary>
    /// Whether the command accesses a hash, list, set or sorted set. It then runs on the key's leader, even if it only reads.
    /// </summary>
    public virtual bool ReadsMembers => false;

    /// <inheritdoc cref="CommandFlags.IgnoresValue"/>
    public virtual bool IgnoresValue => false;

    /// <summary>The type that an existing key must have, or null for any type.</summary>
    private protected virtual ObjectType? WorksOn => null;

    /// <summary>Computes the change and the reply for a key's value.</summary>
    public Decision Run(KeyValue current, CommandContext at)
    {
        current = current.At(at.ExpiryTime);
        if (current.Exists && WorksOn is { } type && current.Type != type) return Decision.Only(CommandErrors.WrongType);
        var decision = Decide(current, at);
        return decision.Change is { Longest: var bytes } && bytes > at.MaxValueBytes
            ? Decision.Only(CommandErrors.TooLarge(bytes, at.MaxValueBytes))
            : decision;
    }

    private protected abstract Decision Decide(KeyValue current, CommandContext at);
}

/// <summary>The access that a command needs to a key's value.</summary>
internal enum AccessMode
{
    /// <summary>Reads the value and changes nothing.</summary>
    Reads = 0,

    /// <summary>Writes without reading, so the decision does not depend on the current value.</summary>
    Writes = 1,

    /// <summary>Reads the value and may change it.</summary>
    Updates = 2,
}
