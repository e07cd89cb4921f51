using System.Runtime.InteropServices;
using KvStore.Core.Placement;
using KvStore.Ports.Keys;
using static KvStore.Redis.Server.Ordering.CommandScope;

namespace KvStore.Redis.Server.Ordering;

/// <summary>
/// Starts a list of commands so that each key sees them in order. A command waits for the last one on each of its keys, and for
/// the last script with their hash tags. Keys and tags are compared by hash; a collision only causes extra waiting.
/// </summary>
internal sealed class CommandOrder
{
    private readonly List<QueuedCommand> _commands;
    private readonly Step[] _steps;
    private readonly Dictionary<int, (int Index, int Tag)> _lastOfKey;
    private readonly List<int> _earlier = [];
    private Dictionary<int, int>? _lastScriptOfTag;

    private CommandOrder(List<QueuedCommand> commands, int keys)
    {
        _commands = commands;
        _steps = new Step[commands.Count];
        _lastOfKey = new Dictionary<int, (int, int)>(keys);
    }

    /// <param name="commands">The commands, whose keys are known.</param>
    /// <param name="sequences">Null if each command has a request of its own.</param>
    /// <param name="time">The clock of the replies.</param>
    /// <param name="isLatched">Whether no other command changes their keys meanwhile.</param>
    public static void Start(List<QueuedCommand> commands, SequenceRunner? sequences, TimeProvider time, bool isLatched)
    {
        // Reads of a latched key that none of the commands writes have one result, in whichever order they run.
        var written = isLatched ? WrittenTags(commands) : null;
        if (written is { Count: 0 })
        {
            foreach (var command in commands) command.Execute();
            return;
        }

        var order = new CommandOrder(commands, keys: written?.Count ?? 1);
        for (var i = 0; i < commands.Count; i++) order.Add(i, written);
        for (var i = 0; i < commands.Count; i++) order.Start(i, sequences, time);
    }

    /// <summary>The seed differs per process, so that clients cannot choose colliding keys.</summary>
    internal static int HashOf(ReadOnlySpan<byte> bytes)
    {
        var hash = new HashCode();
        hash.AddBytes(bytes);
        return hash.ToHashCode();
    }

    private static HashSet<int> WrittenTags(List<QueuedCommand> commands)
    {
        HashSet<int>? tags = null;
        foreach (var command in commands)
        {
            for (var i = 0; i < command.KeyCount && !command.Scope.OnlyReads; i++)
                (tags ??= new HashSet<int>(commands.Count)).Add(HashOf(HashSlot.TagOf(command.KeyAt(i))));
        }

        return tags ?? [];
    }

    private static async Task ExecuteAfter(Task earlier, QueuedCommand command)
    {
        await earlier;
        command.Execute();
    }

    private void Add(int index, HashSet<int>? writtenTags)
    {
        var command = _commands[index];
        _earlier.Clear();
        for (var i = 0; i < command.KeyCount; i++)
        {
            var key = command.KeyAt(i);
            var tag = HashSlot.TagOf(key);
            var tagHash = HashOf(tag);
            if (writtenTags?.Contains(tagHash) != false) AddKey(index, tag.Length == key.Length ? tagHash : HashOf(key), tagHash);
        }

        if (_earlier is [var previous] && MayShareRequest(_commands[previous], command))
        {
            _steps[previous].Next = index;
            _steps[index].FollowsInRequest = true;
        }
        else if (_earlier.Count > 0)
        {
            _steps[index].Earlier = Task.WhenAll(_earlier.Select(earlier => _commands[earlier].Command.End));
        }
    }

    private void AddKey(int index, int key, int tag)
    {
        var script = _lastScriptOfTag?.GetValueOrDefault(tag, -1) ?? -1;
        if (_commands[index].Scope.Reach == Extent.Tags && script != index)
        {
            foreach (var other in _lastOfKey.Values)
            {
                if (other.Tag == tag && other.Index > script) Await(other.Index);
            }

            (_lastScriptOfTag ??= [])[tag] = index;
        }

        // A command that follows the script has waited for it already.
        ref var last = ref CollectionsMarshal.GetValueRefOrAddDefault(_lastOfKey, key, out var isKnown);
        Await(isKnown ? Math.Max(last.Index, script) : script);
        last = (index, tag);

        void Await(int other)
        {
            if (other >= 0 && other != index && !_earlier.Contains(other)) _earlier.Add(other);
        }
    }

    private static bool MayShareRequest(QueuedCommand previous, QueuedCommand next) =>
        previous.MayShareRequest && next.MayShareRequest && previous.Request.Bucket == next.Request.Bucket
        && previous.KeyAt(0).SequenceEqual(next.KeyAt(0));

    private void Start(int index, SequenceRunner? sequences, TimeProvider time)
    {
        var step = _steps[index];
        if (step.FollowsInRequest) return;
        if (step.Next is not null) _ = new SharedRequests(SharingWith(index), sequences!, time).RunAfter(step.Earlier);
        else if (step.Earlier is not null) _ = ExecuteAfter(step.Earlier, _commands[index]);
        else _commands[index].Execute();
    }

    private List<QueuedCommand> SharingWith(int first)
    {
        List<QueuedCommand> commands = [];
        for (int? index = first; index is not null; index = _steps[index.Value].Next) commands.Add(_commands[index.Value]);
        return commands;
    }

    /// <param name="Earlier">The end of the commands that it waits for, or null.</param>
    /// <param name="Next">The index of the command that follows it in its request, or null.</param>
    /// <param name="FollowsInRequest">Whether it is the <paramref name="Next"/> of another.</param>
    private record struct Step(Task? Earlier, int? Next, bool FollowsInRequest);
}
