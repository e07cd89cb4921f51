using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Simulator.Objects;

/// <summary>
/// A member with its value or score, a list element, or one bit of a counter. Each is written once, so it identifies its write.
/// </summary>
internal readonly record struct Item(string Name, string Value = "")
{
    public override string ToString() => $"{Name.TrimEnd('.')} {Value}".TrimEnd();
}

/// <summary>A command on an object, and its effect. A change without words is a read.</summary>
internal sealed record ObjectChange(params string[] Words)
{
    public Item[] Adds { get; init; } = [];

    /// <summary>The list index at which the items are inserted; negative if they are not inserted.</summary>
    public Func<List<Item>, int> Place { get; init; } = static items => items.Count;

    /// <summary>The names of the items to remove.</summary>
    public string[] Removes { get; init; } = [];

    /// <summary>The number of items to remove from the front.</summary>
    public int Pops { get; init; }

    public bool Names(Item item) =>
        Removes.Contains(item.Name) || Array.Exists(Adds, added => added.Name == item.Name && added != item);

    public Item[] After(Item[] before)
    {
        List<Item> items = [.. before.Skip(Pops).Where(item => !Names(item))];
        var place = Place(items);
        if (place >= 0) items.InsertRange(place, Adds);
        return [.. items];
    }
}

/// <summary>
/// One command as its client saw it. <paramref name="Found"/> is the key's content just before the command, if the client
/// received it.
/// </summary>
internal sealed record ObjectCall(
    BucketKey Key, ObjectType Type, ObjectChange Change, TimeSpan Sent, TimeSpan Heard, RequestResult Result, Item[]? Found)
{
    /// <summary>The items that the call is known to have written.</summary>
    public Item[] Added { get; } = Result == RequestResult.Done && Change.Place([.. Found ?? []]) >= 0 ? Change.Adds : [];

    /// <summary>The items that the call is known to have removed or replaced.</summary>
    public Item[] Removed { get; } = Found is null ? [] : [.. Found.Except(Change.After(Found))];

    public override string ToString() => $"{Change.Words.FirstOrDefault("a read")} in {Sent}..{Heard} ({Result})";
}
