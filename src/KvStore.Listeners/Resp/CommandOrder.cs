using System.Runtime.InteropServices;
using KvStore.Core.Placement;
using KvStore.Listeners.Keys;

namespace KvStore.Listeners.Resp;

/// <summary>
/// Finds the earlier commands of a connection that a new one must wait for: the last one on each of its keys, the last one that
/// may use any key of their hash tags, and the last one that runs alone. Keys and tags are compared by hash; a collision only
/// causes extra waiting. Owned by the connection's reader.
/// </summary>
internal sealed class CommandOrder
{
    /// <summary>The number of keys below which those of finished commands are not removed.</summary>
    private const int FewKeys = 8;

    /// <summary>Clearing a larger table costs more than removing its keys.</summary>
    private const int MaxCleared = 1024;

    private readonly Dictionary<int, (PipelinedCommand Command, int Tag)> _lastOfKey = [];
    private readonly Dictionary<int, PipelinedCommand> _lastOfTag = [];
    private PipelinedCommand? _alone;
    private bool _aloneOverlaps;
    private int _purgeAt = FewKeys;

    /// <summary>Adds a command on some keys. Returns the task to wait for, or null if it may start now.</summary>
    /// <param name="command">The command.</param>
    /// <param name="keys">Its keys.</param>
    /// <param name="usesWholeTags">Whether it may use undeclared keys with the same tags.</param>
    public Task? Add(PipelinedCommand command, ReadOnlySpan<KeyHash> keys, bool usesWholeTags)
    {
        if (keys.IsEmpty) return null;
        if (_lastOfKey.Count >= _purgeAt) Purge();
        var first = _alone is { IsFinished: false } ? _alone.End : null;
        List<Task>? all = null;
        foreach (var (key, tag) in keys)
        {
            var lastOfTag = _lastOfTag.Count == 0 ? null : _lastOfTag.GetValueOrDefault(tag);
            Await(lastOfTag);
            if (usesWholeTags && lastOfTag != command)
            {
                foreach (var other in _lastOfKey.Values) Await(other.Tag == tag ? other.Command : null);
                _lastOfTag[tag] = command;
            }

            ref var last = ref CollectionsMarshal.GetValueRefOrAddDefault(_lastOfKey, key, out _);
            Await(last.Command);
            last = (command, tag);
        }

        return all is null ? first : Task.WhenAll(all);

        void Await(PipelinedCommand? other)
        {
            if (other is not { IsFinished: false } || other == command) return;
            if (first is null) first = other.End;
            else (all ??= [first]).Add(other.End);
        }
    }

    /// <summary>Like <see cref="Add"/> for one key.</summary>
    /// <param name="command">The command.</param>
    /// <param name="key">Its key.</param>
    /// <param name="previous">The unfinished command on the key, if the new one need follow no other; otherwise null.</param>
    public Task? AddOnKey(PipelinedCommand command, KeyHash key, out PipelinedCommand? previous)
    {
        var isTagFree = _lastOfTag.Count == 0 || _lastOfTag.GetValueOrDefault(key.Tag) is not { IsFinished: false };
        previous = isTagFree && _lastOfKey.GetValueOrDefault(key.Key).Command is { IsFinished: false } last ? last : null;
        return Add(command, [key], usesWholeTags: false);
    }

    /// <summary>Adds a command that follows all earlier commands on keys, and precedes all later ones.</summary>
    /// <param name="command">The command.</param>
    /// <param name="overlaps">Whether it may start while the previous one runs, if that overlaps too. It must end later.</param>
    public Task AddAlone(PipelinedCommand command, bool overlaps = false)
    {
        if (overlaps && _aloneOverlaps) _alone = null;
        var earlier = _lastOfKey.Count == 0 && _alone is not { IsFinished: false } ? Task.CompletedTask : Task.WhenAll(
            _lastOfKey.Values.Select(last => last.Command).Append(_alone).Where(other => other is { IsFinished: false })
                .Select(other => other!.End));
        _lastOfKey.Clear();
        _lastOfTag.Clear();
        (_alone, _aloneOverlaps) = (command, overlaps);
        return earlier;
    }

    /// <summary>
    /// Like <see cref="AddAlone"/>, for a script across partitions. It may start once the previous one is queued, so that
    /// consecutive scripts can share a transaction.
    /// </summary>
    public Task AddToSequence(PipelinedCommand command)
    {
        var origin = command.Origin!;
        origin.Queued = new TaskCompletionSource();
        if (_lastOfKey.Count > 0 || _alone is not { IsFinished: false, Origin: { Queued: { } queued } previous })
        {
            origin.Sequence = new ScriptSequence();
            return AddAlone(command);
        }

        var end = _alone.End;
        (origin.Sequence, origin.Previous, _alone) = (previous.Sequence, end, command);
        return Task.WhenAny(queued.Task, end);
    }

    /// <summary>Reports that all commands have finished, so that their keys need not be removed one by one.</summary>
    public void OnIdle()
    {
        if (_lastOfKey.Capacity > MaxCleared) return;
        _lastOfKey.Clear();
        _lastOfTag.Clear();
    }

    public static KeyHash HashOf(ReadOnlySpan<byte> key)
    {
        var hash = Hash(key);
        var tag = HashSlot.TagOf(key);
        return new KeyHash(hash, tag.Length == key.Length ? hash : Hash(tag));
    }

    /// <summary>The seed differs per process, so that clients cannot choose colliding keys.</summary>
    private static int Hash(ReadOnlySpan<byte> bytes)
    {
        var hash = new HashCode();
        hash.AddBytes(bytes);
        return hash.ToHashCode();
    }

    private void Purge()
    {
        foreach (var (hash, last) in _lastOfKey)
        {
            if (last.Command.IsFinished) _lastOfKey.Remove(hash);
        }

        foreach (var (hash, command) in _lastOfTag)
        {
            if (command.IsFinished) _lastOfTag.Remove(hash);
        }

        _purgeAt = Math.Max(FewKeys, 2 * _lastOfKey.Count);
    }

    public readonly record struct KeyHash(int Key, int Tag);
}
