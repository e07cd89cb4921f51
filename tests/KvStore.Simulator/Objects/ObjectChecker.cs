using KvStore.Core.Calls;
using KvStore.Core.Objects;

namespace KvStore.Simulator.Objects;

/// <summary>
/// Checks the reads of one mergeable object. Every acknowledged item is present, unless a command saw and removed it, or a later
/// or concurrent write to the same name hides it. No removed item reappears, no item appears or is popped twice, and no two
/// elements change order.
/// </summary>
internal sealed class ObjectChecker
{
    private readonly ObjectCall[] _calls;
    private readonly IReadOnlyList<(TimeSpan Began, TimeSpan Ended)> _flushes;
    private readonly Dictionary<Item, ObjectCall> _writers;
    private readonly ILookup<string, Item> _versions;
    private readonly ILookup<Item, ObjectCall> _removers;

    private ObjectChecker(IEnumerable<ObjectCall> calls, IReadOnlyList<(TimeSpan, TimeSpan)> flushes)
    {
        _calls = [.. calls.Where(call => call.Result != RequestResult.NotDone)];
        _flushes = flushes;
        _writers = _calls.SelectMany(call => call.Change.Adds, (call, item) => (item, call)).ToDictionary();
        _versions = _writers.Keys.ToLookup(item => item.Name);
        _removers = _calls.SelectMany(call => call.Removed, (call, item) => (item, call))
            .ToLookup(pair => pair.item, pair => pair.call);
    }

    /// <param name="calls">The calls on all keys.</param>
    /// <param name="sureFrom">The time before which reads may be stale.</param>
    /// <param name="flushes">The periods in which the bucket was flushed.</param>
    public static IEnumerable<string> Check(
        IEnumerable<ObjectCall> calls, TimeSpan sureFrom, IReadOnlyList<(TimeSpan, TimeSpan)> flushes) =>
        calls.GroupBy(call => call.Key).SelectMany(ofKey => new ObjectChecker(ofKey, flushes).Check(sureFrom).Take(1));

    private IEnumerable<string> Check(TimeSpan sureFrom)
    {
        foreach (var removers in _removers.Where(removers => removers.Count(call => call.Change.Words is ["LPOP", ..]) > 1))
            yield return $"popped twice: {removers.Key} by {string.Join(", ", removers)}";
        var readers = Array.FindAll(_calls, call => call.Found is not null);
        foreach (var (i, reader) in readers.Index())
        {
            var found = reader.Found!;
            if (found.DistinctBy(item => item.Name).Count() < found.Length)
                yield return $"doubled member: {reader.Key} at {reader}";
            foreach (var item in found.Where(item => !_writers.ContainsKey(item)))
                yield return $"invented member: {reader.Key} has {item} at {reader}";
            ObjectCall[] others = [readers[Math.Max(0, i - 1)], readers[^1]];
            if (reader.Type == ObjectType.List
                && others.Any(other => !found.Intersect(other.Found!).SequenceEqual(other.Found!.Intersect(found))))
                yield return $"elements changed places: {reader.Key} at {reader}";
            if (reader.Sent < sureFrom) continue;
            foreach (var item in found.Where(item => IsGone(item, reader.Sent)))
                yield return $"removed member is back: {reader.Key} has {item} at {reader}, "
                    + $"after {_removers[item].FirstOrDefault()?.ToString() ?? "a flush"}";
            foreach (var item in Lost(reader))
                yield return $"lost member: {reader.Key} lacks {item} of {_writers[item]} at {reader}";
        }
    }

    private bool IsGone(Item item, TimeSpan at) =>
        _removers[item].Any(remover => remover.Heard < at)
        || _flushes.Any(
            flush => _writers[item] is { Result: RequestResult.Done } writer && writer.Heard < flush.Began && flush.Ended < at);

    private Item[] Lost(ObjectCall reader)
    {
        var untold = Array.FindAll(_calls, call => call.Found is null && call.Sent < reader.Heard);
        Item[] missing =
        [
            .. from item in _calls.Where(call => call.Heard < reader.Sent).SelectMany(call => call.Added).Except(reader.Found!)
               where !_removers[item].Any(remover => remover.Sent < reader.Heard) && !untold.Any(call => call.Change.Names(item))
               where _versions[item.Name].All(other => Descends(item, other) || _writers[other].Sent > reader.Heard)
               where !_flushes.Any(flush => _writers[item].Sent < flush.Ended && flush.Began < reader.Heard)
               select item,
        ];
        return missing.Length > untold.Sum(call => (long)call.Change.Pops) ? missing : [];
    }

    private bool Descends(Item item, Item from) =>
        item == from
        || (_writers.GetValueOrDefault(item)?.Removed ?? [])
            .Any(replaced => replaced.Name == item.Name && Descends(replaced, from));
}
