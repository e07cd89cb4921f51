using System.Text;
using KvStore.Redis.Commands.Codecs;

namespace KvStore.Redis.Commands.Streams;

/// <summary>Builds the replies of stream commands. One that grows too large throws a <see cref="RefusedException"/>.</summary>
internal static class StreamReplies
{
    private static readonly Reply.Error TooLarge = new(
        "ERR",
        $"the reply has more than {CommandLimits.MaxAtomicBytes} bytes; nothing was changed. Ask for fewer entries with COUNT.");

    public static Reply Of(StreamId id) => new Reply.Bytes(id.ToText());

    public static Reply Of(long? number) => number is { } known ? new Reply.Integer(known) : Reply.None;

    public static Reply Of(StreamEntry entry) => new Reply.List(
        [Of(entry.Id), new Reply.List(Array.ConvertAll(entry.Fields(), Reply (text) => new Reply.Bytes(text)))]);

    public static Reply.List Of(IEnumerable<StreamEntry> entries) => List(entries.Select(Of));

    public static Reply.List List(IEnumerable<Reply> items)
    {
        var gathered = new ReplyCollector();
        return items.All(gathered.TryAdd) ? new Reply.List(gathered.All) : throw new RefusedException(TooLarge);
    }

    public static Reply Map(params (string Name, Reply Value)[] fields) => new Reply.Marked(
        ReplyMark.Pairs,
        List(fields.SelectMany(pair => new[] { new Reply.Bytes(Encoding.ASCII.GetBytes(pair.Name)), pair.Value })));

    public static Reply Help(params string[] lines) => List(lines.Select(line => new Reply.Status(line)));

    /// <summary>Applies a COUNT option, where zero or less means no limit.</summary>
    public static IEnumerable<T> AtMost<T>(this IEnumerable<T> items, long count) =>
        count is > 0 and < int.MaxValue ? items.Take((int)count) : items;

    public static RefusedException NoSuchKey() => new("no such key");

    public static RefusedException NoGroup(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> group, string where = "") => new(
        new Reply.Error(
            "NOGROUP", $"No such key '{StreamArguments.Quote(key)}' or consumer group '{StreamArguments.Quote(group)}'{where}"));

    public static RefusedException NoGroupInStream(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> group) => new(
        new Reply.Error(
            "NOGROUP", $"No such consumer group '{StreamArguments.Quote(group)}' for key name '{StreamArguments.Quote(key)}'"));
}
