using System.Globalization;
using System.Text;
using KvStore.Core.Changes;
using KvStore.Core.Objects;
using KvStore.Data;
using KvStore.Redis.Commands.Dumps;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Exporting;

/// <summary>A command on one key. The key is its first argument, and is not among <paramref name="Arguments"/>.</summary>
internal sealed record WriteCommand(string Name, params IReadOnlyList<ReadOnlyMemory<byte>> Arguments);

/// <summary>The commands that apply an event of a change feed to a key of Redis, if any. They may be repeated.</summary>
internal sealed record KeyWrite(SourceKey Key, IReadOnlyList<WriteCommand> Commands)
{
    private const int MembersPerCommand = 1024;

    public static KeyWrite Deleting(SourceKey key) => new(key, [new WriteCommand("UNLINK")]);

    /// <param name="key">The key.</param>
    /// <param name="item">A deletion, a whole value, or members of a collection that Redis has without an expiry.</param>
    public static KeyWrite Of(SourceKey key, FeedItem item)
    {
        if (item.Kind == FeedEventKind.Deleted || item.HasLatestExpired) return Deleting(key);
        List<WriteCommand> commands = item.Kind == FeedEventKind.Value && item.Type != ObjectType.Bytes ? [new("UNLINK")] : [];

        // An addition precedes a removal, which could otherwise delete the key for a moment.
        commands.AddRange(Additions(item));
        commands.AddRange(InParts(RemovalFrom(item.Type), item.Removed, static name => [name]));
        if (item.ExpiresAt != 0) commands.Add(new WriteCommand("PEXPIREAT", TextOf(item.ExpiresAt)));
        return new KeyWrite(key, commands);
    }

    private static IEnumerable<WriteCommand> Additions(FeedItem item) => item.Type switch
    {
        ObjectType.Bytes => [new WriteCommand("SET", item.Values[^1].Bytes)],
        ObjectType.Hash => InParts("HSET", item.Members, static field => [field.Name, field.Value]).Concat(ExpiriesOf(item)),
        ObjectType.List => InParts("RPUSH", item.Members, static element => [element.Value]),
        ObjectType.Set => InParts("SADD", item.Members, static member => [member.Name]),
        ObjectType.SortedSet => InParts("ZADD", item.Members, static member => [TextOf(member.Score), member.Name]),
        _ => Restoring(item),
    };

    private static string RemovalFrom(ObjectType type) =>
        type switch { ObjectType.Hash => "HDEL", ObjectType.Set => "SREM", _ => "ZREM" };

    private static IEnumerable<WriteCommand> ExpiriesOf(FeedItem hash) =>
        from field in hash.Members
        where field.ExpiresAt != 0
        select new WriteCommand("HPEXPIREAT", TextOf(field.ExpiresAt), TextOf("FIELDS"), TextOf(1), field.Name);

    /// <summary>No other command sets all that a stream or an array has.</summary>
    private static IEnumerable<WriteCommand> Restoring(FeedItem item)
    {
        using var writer = new RdbWriter(TemporaryFile.Create);
        writer.Add(item.Type, item.Members);
        return writer.Dump(item.Type) is { IsEmpty: false } payload ? [new WriteCommand("RESTORE", TextOf(0), payload)] : [];
    }

    private static IEnumerable<WriteCommand> InParts<T>(
        string name, IReadOnlyList<T> members, Func<T, ReadOnlyMemory<byte>[]> argumentsOf) =>
        members.Chunk(MembersPerCommand).Select(part => new WriteCommand(name, [.. part.SelectMany(argumentsOf)]));

    /// <summary>Redis reads .NET's texts of numbers, including <c>Infinity</c>.</summary>
    private static ReadOnlyMemory<byte> TextOf(IConvertible value) =>
        Encoding.ASCII.GetBytes(value.ToString(CultureInfo.InvariantCulture));
}
