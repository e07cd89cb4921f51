namespace KvStore.Redis.Commands.Transactions;

/// <summary><c>KV.MARK key</c>: returns the fields of a <see cref="WatchedKey"/>, without the value.</summary>
internal sealed record ReadMark : KeyCommand
{
    internal const string Name = "KV.MARK";

    internal static readonly CommandTableEntry[] All =
        [CommandTableEntry.Internal(Name, 2, KeyPositions.One, _ => new ReadMark())];

    public override AccessMode Access => AccessMode.Reads;

    public static Invocation Of(ReadOnlyMemory<byte> key) => new(Name, [key]);

    /// <summary>Returns the state that a reply describes.</summary>
    public static WatchedKey Watch(ReadOnlyMemory<byte> key, Reply reply) =>
        reply is Reply.List { Items: [Reply.Integer mark, Reply.Integer exists] }
            ? new WatchedKey(key, (ulong)mark.Value, exists.Value != 0)
            : throw new ArgumentException($"This is no reply of {Name}.", nameof(reply));

    private protected override Decision Decide(KeyValue current, CommandContext at)
    {
        var mark = new Reply.Integer((long)WatchedKey.Of(key: default, current).Mark);
        return Decision.Only(new Reply.List([mark, current.Exists ? Reply.One : Reply.Zero]));
    }
}
