namespace KvStore.Redis.Commands;

/// <summary>
/// A parsed command with syntactically valid arguments. It operates on one key (<see cref="KeyCommand"/>), on several keys
/// independently (<see cref="ScatterCommand"/>), or on several keys atomically (<see cref="MultiKeyCommand"/>). Immutable.
/// </summary>
internal abstract record ParsedCommand
{
    private protected ParsedCommand()
    {
    }

    /// <summary>Whether the command may store a value. Other commands still run when the disk is full.</summary>
    public abstract bool MayStoreValue { get; }

    /// <summary>Whether the command is known to be read-only.</summary>
    public bool IsRead => this is KeyCommand { Access: AccessMode.Reads } or MultiKeyCommand { Access: AccessMode.Reads };

    /// <summary>
    /// Returns whether the command may run only where a majority of its keys' primaries is, if the bucket has split-brain
    /// protection. A write that its definition does not declare available needs the majority.
    /// </summary>
    public virtual bool NeedsMajority(Invocation invocation)
    {
        if (IsRead) return false;
        var definition = CommandTable.Find(invocation.Name)!;
        if (definition.Has(CommandFlags.Reads)) return false;
        if (!definition.Has(CommandFlags.Available)) return true;
        return definition.MajorityOptions?.AreIn(new Arguments(invocation)) == true;
    }

    /// <summary>Returns the keys that the command may access, including duplicates.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> KeysIn(Invocation invocation) => this switch
    {
        MultiKeyCommand multiKey => multiKey.Keys,
        ScatterCommand scatter => scatter.Parts.Select(part => part.Arguments[0]),
        _ => [invocation.Arguments[0]],
    };
}
