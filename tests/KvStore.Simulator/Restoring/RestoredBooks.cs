using System.Globalization;

namespace KvStore.Simulator.Restoring;

/// <summary>What a restore has of each <see cref="Posting"/>. Not thread-safe.</summary>
internal sealed class RestoredBooks
{
    /// <summary>The book of the events, and that of the table's items. Other books are buckets.</summary>
    public const string Journal = "journal", Table = "accounts";

    /// <summary>The field that has the sum of an account's entries.</summary>
    public const string Balance = "n";

    /// <summary>The strong key in which a projection saves its last event, as <c>OFFSET:ID</c>.</summary>
    public const string ProjectionKey = "projection";

    public Dictionary<(string Book, string Account, string Field), long> Fields { get; } = [];

    /// <summary>The events that the tag lists, in order.</summary>
    public List<(long Offset, string Id)> Tagged { get; } = [];

    public string? Projection { get; set; }

    public void Add(string book, string account, string field, string amount) => Fields[(book, account, field)] =
        Fields.GetValueOrDefault((book, account, field)) + long.Parse(amount, CultureInfo.InvariantCulture);

    /// <summary>Adds a string key: the projection, a balance, or an entry that is named by its id.</summary>
    public void AddString(string bucket, string key, string value)
    {
        if (key == ProjectionKey) Projection = value;
        else if (key[0] == '{') Add(bucket, key[1..^1], Balance, value);
        else Add(bucket, "", key, value);
    }

    /// <summary>Returns the contradictions that show without knowing what was written.</summary>
    public IEnumerable<string> Contradictions()
    {
        var accounts = Fields.Where(one => one.Key is { Book: not Journal, Account.Length: > 0 })
            .GroupBy(one => (one.Key.Book, one.Key.Account), one => one.Key.Field == Balance ? one.Value : -one.Value);
        foreach (var account in accounts.Where(account => account.Sum() != 0))
            yield return $"wrong balance: that of {account.Key} is {account.Sum()} above its entries";
        var events = Fields.Keys.Where(key => key.Book == Journal).ToList();
        var tagged = Tagged.ConvertAll(one => one.Id);
        if (tagged.Count != events.Count || !events.GroupBy(key => key.Account, key => key.Field).All(IsTaggedInOrder))
            yield return $"wrong tag: its {tagged.Count} entries are not the {events.Count} events in their order";
        if (Projection is not null && !Tagged.Exists(one => $"{one.Offset}:{one.Id}" == Projection))
            yield return $"wrong offset: the projection is at {Projection}; the tag ends {string.Join(' ', Tagged.TakeLast(3))}";

        bool IsTaggedInOrder(IEnumerable<string> ids) => tagged.Intersect(ids).SequenceEqual(ids);
    }
}
