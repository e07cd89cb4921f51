using System.Globalization;
using KvStore.Redis.Commands;
using KvStore.Redis.Server.Commands;

namespace KvStore.Redis.Server.Accounts;

/// <summary>The latest denied commands and failed logins of this node's Redis connections, for ACL LOG. Thread-safe.</summary>
internal sealed class AclLog(TimeProvider time)
{
    public const int MaxEntries = 128;

    /// <summary>As in Redis, a repetition within this time is counted in the earlier entry.</summary>
    private const long GroupingMilliseconds = 60_000;

    private const int MaxText = 2048;

    private readonly Lock _lock = new();

    /// <summary>Oldest first.</summary>
    private readonly List<Entry> _entries = [];

    private long _nextId;

    private long Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <param name="session">The connection.</param>
    /// <param name="reason">auth, command, bucket, key or channel.</param>
    /// <param name="name">What was denied.</param>
    /// <param name="account">To whom.</param>
    public void Add(RespSession session, string reason, string name, string account)
    {
        var now = Now;
        var context = session.Transaction is { IsOpen: true } ? "multi" : "toplevel";
        var what = new Denied(reason, context, Cut(name), account);
        lock (_lock)
        {
            var index = _entries.FindLastIndex(entry => entry.What == what && now - entry.UpdatedAt < GroupingMilliseconds);
            var latest = index < 0
                ? new Entry(_nextId++, what, Cut(ClientListing.Fields(session)), now, now, Count: 1)
                : _entries[index] with { UpdatedAt = now, Count = _entries[index].Count + 1 };
            if (index >= 0 || _entries.Count == MaxEntries) _entries.RemoveAt(Math.Max(index, 0));
            _entries.Add(latest);
        }
    }

    public void Clear()
    {
        lock (_lock) _entries.Clear();
    }

    /// <summary>Returns the reply to ACL LOG, newest first.</summary>
    public RespReply Latest(int count)
    {
        lock (_lock) return new RespReply.Array([.. _entries.TakeLast(count).Reverse().Select(Describe)]);
    }

    private static string Cut(string text) => text[..Math.Min(text.Length, MaxText)];

    private RespReply Describe(Entry entry)
    {
        var age = ((Now - entry.UpdatedAt) / 1000.0).ToString(CultureInfo.InvariantCulture);
        (string Name, RespReply Value)[] fields =
        [
            ("count", RespArguments.Integer(entry.Count)), ("reason", RespReply.OfText(entry.What.Reason)),
            ("context", RespReply.OfText(entry.What.Context)), ("object", RespReply.OfText(entry.What.Name)),
            ("username", RespReply.OfText(entry.What.Account)),
            ("age-seconds", new RespReply.Marked(ReplyMark.Fraction, RespReply.OfText(age))),
            ("client-info", RespReply.OfText(entry.Client)), ("entry-id", RespArguments.Integer(entry.Id)),
            ("timestamp-created", RespArguments.Integer(entry.CreatedAt)),
            ("timestamp-last-updated", RespArguments.Integer(entry.UpdatedAt)),
        ];
        return new RespReply.Map([.. fields.Select(field => KeyValuePair.Create(RespReply.OfText(field.Name), field.Value))]);
    }

    private readonly record struct Denied(string Reason, string Context, string Name, string Account);

    private sealed record Entry(long Id, Denied What, string Client, long CreatedAt, long UpdatedAt, long Count);
}
