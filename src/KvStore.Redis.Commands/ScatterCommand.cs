namespace KvStore.Redis.Commands;

/// <summary>
/// A command on keys in any partitions, split into one command per key. Running the parts in order is equivalent to the Redis
/// command, even if a key is repeated.
/// </summary>
/// <param name="Parts">The per-key commands, each a <see cref="KeyCommand"/> whose first argument is the key. Produced lazily,
/// because there may be a million.</param>
/// <param name="Gather">Combines the parts' replies, given in order. The only error among them is WRONGTYPE.</param>
internal sealed record ScatterCommand(IEnumerable<Invocation> Parts, Func<IReadOnlyList<Reply>, Reply> Gather) : ParsedCommand
{
    public override bool MayStoreValue => CommandTable.TryParse(Parts.First(), out var part, out _) && part.MayStoreValue;

    /// <summary>Whether the reply of one part becomes that of the whole command.</summary>
    public static bool IsFatal(Reply reply) => reply is Reply.Error && reply != CommandErrors.WrongType;
}
