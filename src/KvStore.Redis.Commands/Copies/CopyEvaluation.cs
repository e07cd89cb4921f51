using KvStore.Core.Calls;
using KvStore.Core.Cells;
using KvStore.Core.Clocks;
using KvStore.Redis.Commands.Scripts;
using KvStore.Redis.Commands.Transactions;

namespace KvStore.Redis.Commands.Copies;

/// <summary>
/// Runs a sequence of commands on copies of their keys, and derives one transaction from them. The caller alternates between
/// fetching and <see cref="Advance"/>. One owner; not thread-safe.
/// <para>Invariants: (1) a command's result counts only if it and all earlier ones have missed no key or page; (2) the
/// transaction watches every key that those commands have used, so it commits only if they saw one consistent state.</para>
/// </summary>
/// <param name="commands">The commands. At least the first one runs; the others may be left for the next transaction.</param>
/// <param name="copies">The copies.</param>
/// <param name="isLarge">Whether a reply is too large to share its transaction with others.</param>
internal sealed class CopyEvaluation(
    IReadOnlyList<(ParsedCommand Command, Invocation Invocation)> commands, KeyCopies copies, Func<Reply, bool> isLarge)
{
    /// <summary>Beyond these, finished commands do not wait for the rest.</summary>
    private const int MaxSharedRounds = 8, MaxSharedSteps = 1_000_000, MaxSharedBytes = 1024 * 1024;

    private readonly Dictionary<KeyCopy, KeyValue> _changed = [];
    private readonly HashSet<KeyCopy> _used = [];
    private bool _isEvaluated;
    private long _now;

    /// <inheritdoc cref="UndeclaredKeys.KeepsSlots"/>
    public bool KeepsSlots { get; init; }

    /// <summary>The error of a full bucket, or null. No leader sees a command's whole change, so it is judged here.</summary>
    public Reply.Error? Full { get; init; }

    /// <summary>Whether the bucket has a default time to live.</summary>
    public bool HasDefaultTtl { get; init; }

    /// <summary>Whether a large RENAME ends with <see cref="CopyLimits.NeedsPieces"/>.</summary>
    public bool RenamesInPieces { get; init; }

    /// <summary>The commands that have finished, in order.</summary>
    public List<CopyResult> Results { get; } = [];

    /// <summary>Evaluates as far as the copies allow.</summary>
    /// <param name="at">The same context in each call, because key names may derive from its time and random number.</param>
    /// <param name="memory">Is charged for one command at a time.</param>
    public CopyStep Advance(CommandContext at, IWorkMemory? memory = null)
    {
        if (_now == 0) _now = Math.Max(at.Now, copies.ExpiryTime);
        at = at with
        {
            Now = _now, Majority = new MajorityTime { Reached = copies.ExpiryTime }, IsolatedWriter = copies.IsolatedWriter,
        };
        try
        {
            if (!_isEvaluated && copies.Excess is null && !TryEvaluate(at, memory)) return new CopyStep.LacksMemory();
            return copies.Excess is { } excess ? new CopyStep.Refuse(excess)
                : _isEvaluated ? Plan(at.ExpiryTime)
                : new CopyStep.Fetch();
        }
        catch (MissingPageException)
        {
            return new CopyStep.Fetch();
        }
        catch (CellsException)
        {
            // The pages have come from two leaders that split them differently.
            return new CopyStep.Restart();
        }
    }

    /// <summary>After the first miss, the later commands still run, so that one fetch brings what all of them need.</summary>
    private bool TryEvaluate(CommandContext at, IWorkMemory? memory)
    {
        var state = new Dictionary<KeyCopy, KeyValue>(_changed);
        var steps = 0L;
        var bytes = 0L;
        for (var i = Results.Count; i < commands.Count && steps < MaxSharedSteps && bytes < MaxSharedBytes; i++)
        {
            var used = new HashSet<KeyCopy>();
            var first = commands[i].Command.KeysIn(commands[i].Invocation).FirstOrDefault();
            var keys = new KeyValues
            {
                Work = new WorkBudget { Memory = memory }, Source = key => Read(key, state, used),
                Undeclared = new UndeclaredKeys(first) { KeepsSlots = KeepsSlots },
                Listings = copies.Listings is { } listings ? new ScriptListings(listings, copies) : null,
            };
            var reply = Run(keys, i, at with { Random = new SplitMix64(at.Random + (ulong)i).Next() });
            if (keys.Work.LacksMemory) return false;
            var isFinal = !copies.IsIncomplete;
            var runsAlone = isLarge(reply);
            if (runsAlone && i > 0) break;
            steps += keys.Work.Steps + ScriptLimits.Steps + keys.Effort.ExtraSteps - keys.Effort.StepsLeft;
            if (isFinal && Full is not null && LacksRoom(keys, i, state))
            {
                reply = Full;
                keys = new KeyValues();
            }
            foreach (var (key, value) in keys.Changes)
            {
                var copy = copies.Use(key);
                state[copy] = value;
                bytes += PatchKey.SizeOf(copy.Value, value);
                if (isFinal) _changed[copy] = value;
            }
            if (isFinal)
            {
                _used.UnionWith(used);
                Results.Add(new CopyResult(reply, keys.EffectsOrNull, copies.ByPartition(used).Count()));
            }
            if (runsAlone) break;
        }
        _isEvaluated = !copies.IsIncomplete || (Results.Count > 0 && copies.Rounds >= MaxSharedRounds);
        return true;
    }

    private bool LacksRoom(KeyValues keys, int index, Dictionary<KeyCopy, KeyValue> state)
    {
        var growth = 0L;
        foreach (var (key, after) in keys.Changes)
        {
            var copy = copies.Use(key);
            growth += FullBucketRule.GrowthOf(key.Length, state.GetValueOrDefault(copy, copy.Value), after);
        }
        var (command, invocation) = commands[index];
        return growth > 0 && FullBucketRule.NeedsRoom(command, invocation, keys.ScriptNeedsRoom);
    }

    private KeyValue Read(ReadOnlyMemory<byte> key, Dictionary<KeyCopy, KeyValue> state, HashSet<KeyCopy> used)
    {
        var copy = copies.Use(key);
        used.Add(copy);
        return state.TryGetValue(copy, out var changed) ? changed : copy.Value;
    }

    private Reply Run(KeyValues keys, int index, CommandContext at)
    {
        try
        {
            return keys.Run(commands[index].Command, commands[index].Invocation, at);
        }
        catch (MissingPageException)
        {
            return Reply.None;
        }
    }

    private CopyStep Plan(long expiryTime)
    {
        var isRename = RenamesInPieces && commands is [{ Invocation.Name: "RENAME" or "RENAMENX" }];
        if (isRename && _changed.Values.Any(static value => value.Members?.Bytes > CopyLimits.MaxRenamedAtOnce))
            return new CopyStep.Refuse(CopyLimits.NeedsPieces);
        var bytes = _changed.Sum(change => PatchKey.SizeOf(change.Key.Value, change.Value))
            + _used.Sum(copy => 2L * copy.Name.Length);
        if (bytes > CopyLimits.MaxChangedBytes) return new CopyStep.Refuse(CopyLimits.TooLarge);
        if (_changed.Count > BatchLimits.MaxChangedKeys) return new CopyStep.Refuse(KeyLimits.TooManyChanged);
        var commit = new CopyStep.Commit([], [], bytes);
        foreach (var part in copies.ByPartition(_used))
        {
            var patches = part.Where(_changed.ContainsKey).SelectMany(PatchesOf).ToList();
            var watched = part.Select(copy => copy.WatchedAt(expiryTime)).ToList();
            (patches.Count > 0 ? commit.Writes : commit.Checks).Add(
                new CopyPart(part.First().Name, Transaction.Of(watched, patches)) { KeyCount = watched.Count });
        }
        return commit;
    }

    private Invocation[] PatchesOf(KeyCopy copy)
    {
        var after = _changed[copy];
        var patch = PatchKey.Of(copy.Name, copy.Value, after);

        // A patch with siblings carries the exemption itself, because a second one would remove their expiries too.
        var needsExemption = HasDefaultTtl && after is { IsPermanent: true, Earlier: null };
        return needsExemption ? [patch, PatchKey.Persist(copy.Name, after)] : [patch];
    }
}

/// <summary>What a command has done to the copies, and the number of partitions whose keys it has used.</summary>
internal sealed record CopyResult(Reply Reply, CommandEffects? Effects, int Partitions);

/// <summary>What the caller of a <see cref="CopyEvaluation"/> does next.</summary>
internal abstract record CopyStep
{
    private CopyStep()
    {
    }

    /// <summary>Fetches what is missing, and continues.</summary>
    public sealed record Fetch : CopyStep;

    /// <summary>Starts again with new copies.</summary>
    public sealed record Restart : CopyStep;

    public sealed record LacksMemory : CopyStep;

    /// <summary>Reports an exceeded limit.</summary>
    public sealed record Refuse(Reply.Error Error) : CopyStep;

    /// <summary>Commits the results. A part replies nil if one of its keys has changed.</summary>
    /// <param name="Writes">The parts that change keys.</param>
    /// <param name="Checks">The other parts, which run while the first ones are reserved.</param>
    /// <param name="Bytes">Their approximate size.</param>
    public sealed record Commit(List<CopyPart> Writes, List<CopyPart> Checks, long Bytes) : CopyStep;
}
