using System.Diagnostics;
using KvStore.Commands.Scripts;

namespace KvStore.Commands;

/// <summary>
/// The keys that a <see cref="JointCommand"/> works on: what each holds, and which were changed. Whoever runs the command fills it, and stores the changes
/// afterwards. One owner; not thread-safe.
/// </summary>
public sealed class HeldKeys
{
    private readonly Dictionary<ReadOnlyMemory<byte>, (Held Held, bool IsChanged)> _keys = new(SameBytes.Instance);

    /// <summary>Shared with all drafts.</summary>
    internal ScriptEffort Effort { get => field ??= new ScriptEffort(); private init; }

    /// <summary>Shared with all drafts.</summary>
    internal Work Work { get => field ??= new Work(); private init; }

    /// <summary>Bytes of all values that were put here, also of those that others have replaced since.</summary>
    internal long BytesPut { get; private set; }

    /// <summary>Brings a key in, as it is before the command.</summary>
    public void Add(ReadOnlyMemory<byte> key, Held held) => _keys[key] = (held, false);

    public bool Has(ReadOnlyMemory<byte> key) => _keys.ContainsKey(key);

    /// <summary>What the key holds now, if a command has changed it.</summary>
    public Held? ChangeOf(ReadOnlyMemory<byte> key) => _keys[key] is (var held, true) ? held : null;

    /// <summary>Runs a command of any kind. All of its keys are here.</summary>
    public Answer Run(Command command, Invocation invocation, Circumstances at) => command switch
    {
        _ when command.Level > at.Level => CommandErrors.NotYet,
        KeyCommand one => Run(one, invocation.Arguments[0], at),
        JointCommand joint => joint.Run(this, at),
        SpreadCommand spread => Run(spread, at),
        _ => throw new UnreachableException(),
    };

    /// <summary>What a command finds: nothing, of a value that is past its time.</summary>
    internal Held Find(ReadOnlyMemory<byte> key, long now) => _keys[key].Held is var held && held.IsPast(now) ? held.Emptied() : held;

    /// <summary>However often a key is changed here, it is stored once: its version grows by one.</summary>
    internal void Apply(ReadOnlyMemory<byte> key, Change change)
    {
        var (held, isChanged) = _keys[key];
        if (change is Change.Put put) BytesPut += put.Value.Length;
        _keys[key] = (change.After(held) with { Version = isChanged ? held.Version : held.NextVersion }, true);
    }

    /// <summary>Some of the keys, for work that may be given up: what it changes counts only after <see cref="Keep"/>.</summary>
    internal HeldKeys Draft(IEnumerable<ReadOnlyMemory<byte>> keys)
    {
        var draft = new HeldKeys { Effort = Effort, Work = Work };
        foreach (var key in keys) draft._keys[key] = _keys[key];
        return draft;
    }

    internal void Keep(HeldKeys draft)
    {
        foreach (var (key, state) in draft._keys) _keys[key] = state;
    }

    private Answer Run(KeyCommand command, ReadOnlyMemory<byte> key, Circumstances at)
    {
        var decision = command.Run(_keys[key].Held, at with { Work = Work });
        if (decision.Change is { } change) Apply(key, change);
        return decision.Answer;
    }

    private Answer Run(SpreadCommand command, Circumstances at)
    {
        var draft = Draft(command.Parts.Select(part => part.Arguments[0]));
        var answers = new GatheredAnswers();
        foreach (var part in command.Parts)
        {
            var answer = CommandList.TryParse(part, out var one, out var wrong) ? draft.Run(one, part, at) : wrong;
            if (answer is Answer.Error && answer != CommandErrors.WrongType) return answer;
            if (!answers.TryAdd(answer)) return GatheredAnswers.TooLarge;
        }
        Keep(draft);
        return command.Gather(answers.All);
    }
}
