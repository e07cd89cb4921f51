using System.Diagnostics;
using KvStore.Core.Calls;
using KvStore.Redis.Commands.Accounts;
using KvStore.Redis.Commands.Copies;
using KvStore.Redis.Commands.Keys;
using KvStore.Redis.Commands.Scripts;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands;

/// <summary>
/// The working set of a <see cref="MultiKeyCommand"/>: each key's value, and whether it was changed. The caller fills it, runs
/// the command, and then stores the changes, unless the command has used keys that were missing
/// (<see cref="UndeclaredKeys"/>). One owner; not thread-safe.
/// </summary>
internal sealed class KeyValues
{
    /// <summary>The number of missing pages after which an evaluation on copies stops looking for more.</summary>
    private const int MaxMisses = 64;

    /// <summary>The memory of a recorded change, and of the pages that it keeps of a collection's earlier version.</summary>
    private const int RecordBytes = 256, RecordedPagesBytes = 1024;

    private static readonly Reply.Error NotFetched = new("ERR", "a page has not been fetched yet");

    private readonly Dictionary<ReadOnlyMemory<byte>, (KeyValue Held, bool IsChanged)> _keys = new(BytesComparer.Instance);
    private KeyValues? _parent;
    private CommandEffects? _effects;
    private bool _isSeparateChange;

    /// <summary>Shared with all drafts.</summary>
    public UndeclaredKeys Undeclared { get => field ??= new UndeclaredKeys(); init; }

    /// <summary>Supplies the copy of any key, in place of <see cref="Add"/>; null at a leader. Shared with all drafts.</summary>
    public Func<ReadOnlyMemory<byte>, KeyValue>? Source { get; init; }

    /// <summary>Answers KEYS and SCAN; null at a leader. Shared with all drafts.</summary>
    public ScriptListings? Listings { get; init; }

    public IEnumerable<(ReadOnlyMemory<byte> Key, KeyValue Value)> Changes =>
        _keys.Where(key => key.Value.IsChanged).Select(key => (key.Key, key.Value.Held));

    public bool HasTooManyChanges => _keys.Count > BatchLimits.MaxKeys && KeyLimits.AreTooMany(Changes);

    /// <summary>The effects of the commands that have run; null if there are none.</summary>
    public CommandEffects? EffectsOrNull => _effects;

    /// <summary>Whether one of the scripts that have run needs room under the <see cref="FullBucketRule"/>.</summary>
    public bool ScriptNeedsRoom { get; set; }

    /// <summary>Discarded together with the changes of a draft that is not kept.</summary>
    internal CommandEffects Effects => _effects ??= new CommandEffects();

    /// <summary>Shared with all drafts.</summary>
    internal ScriptTimeBudget Effort { get => field ??= new ScriptTimeBudget(); private init; }

    /// <summary>Shared with all drafts.</summary>
    internal WorkBudget Work { get => field ??= new WorkBudget(); init; }

    /// <summary>The total bytes of all values written, including those that were overwritten since.</summary>
    internal long BytesPut { get; private set; }

    /// <summary>Adds a key with its value before the command.</summary>
    public void Add(ReadOnlyMemory<byte> key, KeyValue current)
    {
        _keys[key] = (current, false);
        Undeclared.CountKey(key);
        if (_keys.Count <= BatchLimits.MaxKeys) return;
        Work.Hold(KeyLimits.MemoryOfKey + key.Length);
        Effort.ExtendForKey();
    }

    /// <summary>Makes room for keys, so that adding very many leaves no garbage.</summary>
    public void EnsureCapacity(int keys) => _keys.EnsureCapacity(keys);

    /// <summary>Returns the key's new value, or null if no command has changed it.</summary>
    public KeyValue? ChangeOf(ReadOnlyMemory<byte> key) => _keys[key] is (var current, true) ? current : null;

    /// <summary>Runs a command of any kind. All of its keys must have been added.</summary>
    public Reply Run(ParsedCommand command, Invocation invocation, CommandContext at) =>
        Source is null ? RunAndRecord(command, invocation, at) : RunOnCopies(command, invocation, at);

    /// <summary>
    /// A script or transaction continues after a missing page, so that one fetch brings several. A script is then ended by an
    /// error if possible, because an exception costs it its Lua state.
    /// </summary>
    private Reply RunOnCopies(ParsedCommand command, Invocation invocation, CommandContext at)
    {
        try
        {
            return RunAndRecord(command, invocation, at);
        }
        catch (MissingPageException missing) when (Undeclared.MissedPages < 2 * MaxMisses)
        {
            missing.Copy.Expect(invocation.Arguments.Skip(1));
            return ++Undeclared.MissedPages < MaxMisses ? Reply.None : NotFetched;
        }
    }

    private Reply RunAndRecord(ParsedCommand command, Invocation invocation, CommandContext at)
    {
        if (command is ScatterCommand scatter) return Run(scatter, at);
        var containsCommands = command is Transaction or CommandSequence or RunScript or RestrictedCommand;
        if (!at.RecordsChanges || command.IsRead || containsCommands)
            return Execute(command, invocation, at);
        var draft = Draft(_isSeparateChange);
        var reply = draft.Execute(command, invocation, at);
        KeyTransition[] changes =
        [
            .. command.KeysIn(invocation).Distinct(BytesComparer.Instance).Where(draft._keys.ContainsKey)
                .Select(key => new KeyTransition(key, Find(key, at.ExpiryTime), draft._keys[key].Held)),
        ];
        if (changes.Length > 0)
            Effects.Commands.Add(
                new ExecutedCommand(invocation, reply, changes) { Events = KeyEvents.Of(invocation, reply, changes, at) });
        foreach (var change in changes) Work.Hold(MemoryOf(change));
        BytesPut += draft.BytesPut;
        Keep(draft);
        return reply;
    }

    /// <summary>A recorded change keeps an intermediate value alive, whose charge <see cref="Apply"/> has released.</summary>
    private long MemoryOf(KeyTransition change)
    {
        var (before, isIntermediate) = StateOf(change.Key);
        var isNewString = change.After is { Exists: true, Members: null } && !change.After.Bytes.Equals(before.Bytes);
        var pages = change.After.Members is null ? 0 : RecordedPagesBytes;
        return RecordBytes + pages + (isIntermediate && isNewString ? before.Bytes.Length : 0);
    }

    /// <summary>
    /// Makes a key available that the command has not declared. Returns the reason why it may not be used, or null.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="declared">A key that the command has declared; empty if it has none.</param>
    /// <param name="at">The command's context.</param>
    internal Reply.Error? Use(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> declared, CommandContext at)
    {
        if (Undeclared.HasTooManyKeys) return KeyLimits.TooManyUsed;
        if (Source is not null)
            return Undeclared.KeepsSlots ? Undeclared.Refusal(key, declared, at.Placement) : UndeclaredKeys.Invalid(key);
        if (Undeclared.Refusal(key, declared, at.Placement) is { } refusal) return refusal;
        var root = this;
        while (root._parent is { } parent) root = parent;
        if (root._keys.ContainsKey(key)) return null;
        root.Add(key, KeyValue.Nothing);
        Undeclared.Missing.Add(key);
        return null;
    }

    /// <summary>Returns the value that the commands have given a key, or null. The key does not count as used.</summary>
    internal KeyValue? PeekChange(ReadOnlyMemory<byte> key)
    {
        if (!_keys.TryGetValue(key, out var own)) return _parent?.PeekChange(key);
        return own.IsChanged ? own.Held : null;
    }

    /// <summary>Returns a key's value, treating an expired value as absent.</summary>
    internal KeyValue Find(ReadOnlyMemory<byte> key, long now) => StateOf(key).Held.At(now);

    /// <summary>Applies a change. A key is stored once however often it changes, so its version increases by only one.</summary>
    internal void Apply(ReadOnlyMemory<byte> key, Change change)
    {
        var (current, isChanged) = StateOf(key);
        if (change is Change.Put put)
        {
            BytesPut += put.Value.Length;
            Work.Hold(put.Value.Length - (isChanged ? current.Bytes.Length : 0));
        }
        if (change is not Change.Delete) Listings?.OnWritten(key);
        var keepsVersion = isChanged && !_isSeparateChange;
        _keys[key] = (change.After(current) with { Version = keepsVersion ? current.Version : current.NextVersion }, true);
    }

    /// <summary>Returns a view for work that may be aborted. Its changes take effect only after <see cref="Keep"/>.</summary>
    /// <param name="isSeparateChange">Whether it is for one command, whose change gets a version of its own.</param>
    internal KeyValues Draft(bool isSeparateChange = false) => new()
    {
        _parent = this,
        _isSeparateChange = isSeparateChange,
        Effort = Effort,
        Work = Work,
        Undeclared = Undeclared,
        Source = Source,
        Listings = Listings,
    };

    internal void Keep(KeyValues draft)
    {
        foreach (var (key, state) in draft._keys) _keys[key] = state;
        if (draft._effects is { } effects) Effects.Append(effects);
        ScriptNeedsRoom |= draft.ScriptNeedsRoom;
    }

    private (KeyValue Held, bool IsChanged) StateOf(ReadOnlyMemory<byte> key)
    {
        if (_keys.TryGetValue(key, out var own)) return own;
        if (_parent is not null) return _parent.StateOf(key);
        var copy = Source!(key);
        Add(key, copy);
        return (copy, false);
    }

    private Reply Execute(ParsedCommand command, Invocation invocation, CommandContext at) => command switch
    {
        KeyCommand one => Run(one, invocation.Arguments[0], at),
        MultiKeyCommand multiKey => multiKey.Run(this, at),
        _ => throw new UnreachableException(),
    };

    private Reply Run(KeyCommand command, ReadOnlyMemory<byte> key, CommandContext at)
    {
        var decision = command.Run(StateOf(key).Held, at with { Work = Work });
        if (decision.Change is { } change) Apply(key, change);
        return decision.Answer;
    }

    private Reply Run(ScatterCommand command, CommandContext at)
    {
        var draft = Draft();
        var replies = new ReplyCollector();
        foreach (var part in command.Parts)
        {
            var reply = CommandTable.TryParse(part, out var one, out var wrong) ? draft.RunAndRecord(one, part, at) : wrong;
            if (ScatterCommand.IsFatal(reply)) return reply;
            if (!replies.TryAdd(reply)) return ReplyCollector.TooLarge;
        }

        Keep(draft);
        return command.Gather(replies.All);
    }
}
