using KvStore.Core.Identity;

namespace KvStore.Redis.Commands.Transactions;

/// <summary>
/// A transaction as one <see cref="Transaction"/> for each partition. A command such as MSET or DEL is divided by key. Any other
/// command must have all its keys in one partition. One owner; not thread-safe.
/// </summary>
internal sealed class SplitTransaction
{
    private readonly SortedDictionary<PartitionId, Part> _parts = [];
    private readonly List<Func<Reply>> _replies = [];
    private readonly Func<ReadOnlyMemory<byte>, PartitionId> _partitionOf;

    /// <param name="watched">The watched keys.</param>
    /// <param name="commands">The commands, each null if it is invalid. They or the watched keys name at least one key.</param>
    /// <param name="partitionOf">Returns the partition of a key.</param>
    public SplitTransaction(
        IEnumerable<WatchedKey> watched, IReadOnlyList<(Invocation Invocation, ParsedCommand? Command)> commands,
        Func<ReadOnlyMemory<byte>, PartitionId> partitionOf)
    {
        _partitionOf = partitionOf;
        HasScript = commands.Any(static step => IsScript(step.Invocation));
        foreach (var key in watched) PartOf(key.Key).Watched.Add(key);
        var anyKey = _parts.Values.Select(part => part.Key)
            .Concat(commands.SelectMany(step => step.Command?.KeysIn(step.Invocation) ?? [])).First();
        foreach (var (invocation, command) in commands)
        {
            _replies.Add(command is ScatterCommand scatter
                ? Divide(scatter)
                : Add(invocation, command?.KeysIn(invocation).FirstOrDefault(anyKey) ?? anyKey));
        }

        KeyCount = _parts.Values.Sum(static part => part.Watched.Count + part.Commands.Count);
    }

    /// <summary>Whether one of its commands may be a script, which publishes its messages at its leader.</summary>
    public bool HasScript { get; }

    public int PartCount => _parts.Count;

    /// <summary>The number of its watched keys and of its commands, where MSET and its like count once for each key.</summary>
    public int KeyCount { get; }

    /// <summary>The partitions' transactions in partition order, each with a key by which it is routed.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Key, Invocation Transaction)> Parts =>
        _parts.Values.Select(part => (part.Key, Transaction.Of(part.Watched, part.Commands)));

    /// <summary>Combines the replies of <see cref="Parts"/>, given in the same order, into the reply of EXEC.</summary>
    public Reply.List Gather(IEnumerable<Reply.List> replies)
    {
        foreach (var (part, reply) in _parts.Values.Zip(replies)) part.Replies = reply.Items;
        return new Reply.List([.. _replies.Select(reply => reply())]);
    }

    /// <summary>The listener sends every script and function as an internal command, in one of several forms.</summary>
    private static bool IsScript(Invocation command) => CommandTable.Find(command.Name)?.Has(CommandFlags.Internal) == true;

    private Func<Reply> Add(Invocation invocation, ReadOnlyMemory<byte> key)
    {
        var part = PartOf(key);
        var index = part.Commands.Count;
        part.Commands.Add(invocation);
        return () => part.Replies[index];
    }

    private Func<Reply> Divide(ScatterCommand command)
    {
        var pieces = command.Parts.Select(piece => Add(piece, piece.Arguments[0])).ToList();
        return () => pieces.ConvertAll(piece => piece()) is var replies && replies.Find(ScatterCommand.IsFatal) is { } error
            ? error
            : command.Gather(replies);
    }

    private Part PartOf(ReadOnlyMemory<byte> key)
    {
        var partition = _partitionOf(key);
        return _parts.TryGetValue(partition, out var part) ? part : _parts[partition] = new Part(key);
    }

    private sealed class Part(ReadOnlyMemory<byte> key)
    {
        public ReadOnlyMemory<byte> Key => key;

        public List<WatchedKey> Watched { get; } = [];

        public List<Invocation> Commands { get; } = [];

        public IReadOnlyList<Reply> Replies { get; set; } = [];
    }
}
