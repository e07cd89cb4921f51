using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Simulator.Objects;

/// <summary>A member with its value or score, an element, or one bit of a counter. Each is written once, so it names its write.</summary>
public readonly record struct Item(string Name, string Value = "")
{
    public override string ToString() => $"{Name.TrimEnd('.')} {Value}".TrimEnd();
}

/// <summary>A command on an object, and what it does. With no words it is a read.</summary>
public sealed record ObjectChange(params string[] Words)
{
    public Item[] Adds { get; init; } = [];

    /// <summary>Where in a list they go; below 0 for nowhere.</summary>
    public Func<List<Item>, int> Place { get; init; } = static items => items.Count;

    /// <summary>By name.</summary>
    public string[] Removes { get; init; } = [];

    /// <summary>How many it takes from the front.</summary>
    public int Pops { get; init; }

    public bool Names(Item item) => Removes.Contains(item.Name) || Array.Exists(Adds, added => added.Name == item.Name && added != item);

    public Item[] After(Item[] before)
    {
        List<Item> items = [.. before.Skip(Pops).Where(item => !Names(item))];
        if (Place(items) is >= 0 and var place) items.InsertRange(place, Adds);
        return [.. items];
    }
}

/// <summary>One command as its client saw it. <paramref name="Found"/> is what the key held right before it, where the client was told.</summary>
public sealed record ObjectCall(BucketKey Key, ObjectType Type, ObjectChange Change, TimeSpan Sent, TimeSpan Heard, CommandResult Result, Item[]? Found)
{
    /// <summary>What it has surely written.</summary>
    public Item[] Added { get; } = Result == CommandResult.Done && Change.Place([.. Found ?? []]) >= 0 ? Change.Adds : [];

    /// <summary>What it has surely removed or replaced.</summary>
    public Item[] Removed { get; } = Found is null ? [] : [.. Found.Except(Change.After(Found))];

    public override string ToString() => $"{Change.Words.FirstOrDefault("a read")} in {Sent}..{Heard} ({Result})";
}
