namespace KvStore.Redis.Commands;

/// <summary>An unparsed command, in the form in which it is sent between nodes. The node that runs it parses it.</summary>
/// <param name="Name">The name, in upper case.</param>
/// <param name="Arguments">The arguments after the name, unchanged.</param>
internal readonly record struct Invocation(string Name, IReadOnlyList<ReadOnlyMemory<byte>> Arguments)
{
    /// <summary>Whether the command takes something from its first key and puts it into its second.</summary>
    public bool IsMove => Name is "LMOVE" or "BLMOVE" or "RPOPLPUSH" or "BRPOPLPUSH" or "SMOVE" or "RENAME" or "RENAMENX";
}
