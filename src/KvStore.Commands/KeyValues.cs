using System.Diagnostics;
using KvStore.Commands.Scripts;

namespace KvStore.Commands;

/// <summary>
/// The working set of a <see cref="MultiKeyCommand"/>: each key's value, and whether it was changed. The caller fills it, runs
/// the command, and then stores the changes. One owner; not thread-safe.
/// </summary>
internal sealed class KeyValues
{
    private readonly Dictionary<ReadOnlyMemory<byte>, (KeyValue Held, bool IsChanged)> _keys = new(BytesComparer.Instance);

    /// <summary>Shared with all drafts.</summary>
    internal ScriptTimeBudget Effort { get => field ??= new ScriptTimeBudget(); private init; }

    /// <summary>Shared with all drafts.</summary>
    internal WorkBudget Work { get => field ??= new WorkBudget(); private init; }

    /// <summary>The total bytes of all values written, including those that were overwritten since.</summary>
    internal long BytesPut { get; private set; }

    /// <summary>Adds a key with its value before the command.</summary>
    public void Add(ReadOnlyMemory<byte> key, KeyValue current) => _keys[key] = (current, false);

    public bool Has(ReadOnlyMemory<byte> key) => _keys.ContainsKey(key);

    /// <summary>Returns the key's new value, or null if no command has changed it.</summary>
    public KeyValue? ChangeOf(ReadOnlyMemory<byte> key) => _keys[key] is (var current, true) ? current : null;

    /// <summary>Runs a command of any kind. All of its keys must have been added.</summary>
    public Reply Run(Command command, Invocation invocation, CommandContext at) => command switch
    {
        KeyCommand one => Run(one, invocation.Arguments[0], at),
        MultiKeyCommand multiKey => multiKey.Run(this, at),
        ScatterCommand scatter => Run(scatter, at),
        _ => throw new UnreachableException(),
    };

    /// <summary>Returns a key's value, treating an expired value as absent.</summary>
    internal KeyValue Find(ReadOnlyMemory<byte> key, long now) =>
        _keys[key].Held is var current && current.IsPast(now) ? current.Emptied() : current;

    /// <summary>Applies a change. A key is stored once however often it changes, so its version increases by only one.</summary>
    internal void Apply(ReadOnlyMemory<byte> key, Change change)
    {
        var (current, isChanged) = _keys[key];
        if (change is Change.Put put) BytesPut += put.Value.Length;
        _keys[key] = (change.After(current) with { Version = isChanged ? current.Version : current.NextVersion }, true);
    }

    /// <summary>
    /// Copies some keys for work that may be aborted. Changes to the copy take effect only after <see cref="Keep"/>.
    /// </summary>
    internal KeyValues Draft(IEnumerable<ReadOnlyMemory<byte>> keys)
    {
        var draft = new KeyValues { Effort = Effort, Work = Work };
        foreach (var key in keys) draft._keys[key] = _keys[key];
        return draft;
    }

    internal void Keep(KeyValues draft)
    {
        foreach (var (key, state) in draft._keys) _keys[key] = state;
    }

    private Reply Run(KeyCommand command, ReadOnlyMemory<byte> key, CommandContext at)
    {
        var decision = command.Run(_keys[key].Held, at with { Work = Work });
        if (decision.Change is { } change) Apply(key, change);
        return decision.Answer;
    }

    private Reply Run(ScatterCommand command, CommandContext at)
    {
        var draft = Draft(command.Parts.Select(part => part.Arguments[0]));
        var replies = new ReplyCollector();
        foreach (var part in command.Parts)
        {
            var reply = CommandTable.TryParse(part, out var one, out var wrong) ? draft.Run(one, part, at) : wrong;
            if (reply is Reply.Error && reply != CommandErrors.WrongType) return reply;
            if (!replies.TryAdd(reply)) return ReplyCollector.TooLarge;
        }
        Keep(draft);
        return command.Gather(replies.All);
    }
}
