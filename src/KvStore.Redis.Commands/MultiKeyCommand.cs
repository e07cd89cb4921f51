namespace KvStore.Redis.Commands;

/// <summary>
/// A pure command on several keys, which it reads and changes atomically. Transactions and scripts are such commands.
/// <para>Invariants: (1) equal inputs give equal changes and replies on every node; (2) it accesses only the keys that it
/// declares, and those that <see cref="KeyValues.Use"/> allows.</para>
/// </summary>
internal abstract record MultiKeyCommand : ParsedCommand
{
    private protected MultiKeyCommand()
    {
    }

    /// <summary>The declared keys. The list may be empty or have duplicates.</summary>
    public abstract IReadOnlyList<ReadOnlyMemory<byte>> Keys { get; }

    /// <summary>Whether the command may change its keys.</summary>
    public virtual AccessMode Access => AccessMode.Updates;

    public override bool MayStoreValue => Access != AccessMode.Reads;

    /// <summary>Reads and changes <paramref name="keys"/>, which has all of <see cref="Keys"/>.</summary>
    public abstract Reply Run(KeyValues keys, CommandContext at);
}
