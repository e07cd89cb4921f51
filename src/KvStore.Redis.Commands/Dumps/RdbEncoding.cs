using KvStore.Core.Objects;
using KvStore.Redis.Commands.Streams;

namespace KvStore.Redis.Commands.Dumps;

/// <summary>
/// A value that is ready to be written in the RDB format, in the oldest encoding that can hold it. The format has counts before
/// the items, so members and entries are enumerated twice.
/// </summary>
/// <param name="Type">The encoding.</param>
/// <param name="Write">Writes the value. It yields each full chunk, and leaves the rest in the writer.</param>
internal sealed record RdbEncoding(RdbType Type, Func<PayloadWriter, IEnumerable<ReadOnlyMemory<byte>>> Write)
{
    /// <summary>The first version of the format that has the encoding, and at least that of Redis 5.</summary>
    public byte Version =>
        Type switch { RdbType.Array => 14, RdbType.HashWithExpiry => 12, RdbType.Stream3 => 11, RdbType.Stream2 => 10, _ => 9 };

    public static RdbEncoding OfString(ReadOnlyMemory<byte> value) => new(RdbType.String, output =>
    {
        output.Text(value.Span);
        return [];
    });

    /// <summary>Encodes a hash, list, set, sorted set or array.</summary>
    public static RdbEncoding Of(ObjectType type, IEnumerable<Member> members)
    {
        if (type == ObjectType.Array) return new(RdbType.Array, writer => RdbArray.Write(members, writer));
        var count = 0L;
        var earliest = 0L;
        foreach (var member in members)
        {
            count++;
            earliest = ExpiryTimes.Earlier(earliest, member.ExpiresAt);
        }
        var encoding = type switch
        {
            ObjectType.List => RdbType.List,
            ObjectType.Set => RdbType.Set,
            ObjectType.SortedSet => RdbType.SortedSet,
            _ => earliest == 0 ? RdbType.Hash : RdbType.HashWithExpiry,
        };
        return new RdbEncoding(encoding, Chunks);

        IEnumerable<ReadOnlyMemory<byte>> Chunks(PayloadWriter output)
        {
            if (earliest != 0) output.Number(earliest);
            output.Length(count);
            foreach (var member in members)
            {
                if (earliest != 0) output.Length(member.ExpiresAt == 0 ? 0 : member.ExpiresAt - earliest + 1);
                if (type != ObjectType.List) output.Text(member.Name.Span);
                if (type is ObjectType.List or ObjectType.Hash) output.Text(member.Value.Span);
                else output.Raw(member.Value.Span);
                if (output.IsFull) yield return output.TakeChunk();
            }
        }
    }

    /// <param name="stream">The stream.</param>
    /// <param name="encoding"><see cref="RdbType.Stream3"/>, or <see cref="RdbType.Stream2"/>, which Redis 7.0 reads and which
    /// lacks the time at which each consumer was last active.</param>
    public static RdbEncoding Of(StreamContent stream, RdbType encoding) =>
        new(encoding, output => Chunks(stream, encoding, output));

    private static IEnumerable<ReadOnlyMemory<byte>> Chunks(StreamContent stream, RdbType encoding, PayloadWriter output)
    {
        var length = 0L;
        var first = StreamId.Zero;
        output.Length(StreamNode.Split(stream.Entries).LongCount());
        foreach (var node in StreamNode.Split(stream.Entries))
        {
            first = length == 0 ? node[0].Id : first;
            length += node.Count;
            output.Text(node[0].Id.ToBytes());
            output.Text(StreamNode.Write(node));
            if (output.IsFull) yield return output.TakeChunk();
        }
        output.Length(length);
        foreach (var id in new[] { stream.LastId, first, stream.MaxDeletedId }) WriteId(output, id);
        output.Length(stream.EntriesAdded);
        output.Length(stream.Groups.Count);
        foreach (var group in stream.Groups)
        {
            WriteGroup(output, group with { EntriesRead = Math.Min(group.EntriesRead, stream.EntriesAdded) }, encoding);
            if (output.IsFull) yield return output.TakeChunk();
        }
    }

    private static void WriteGroup(PayloadWriter output, StreamContent.Group group, RdbType encoding)
    {
        output.Text(group.Name.Span);
        WriteId(output, group.LastId);
        output.Length(group.EntriesRead);
        output.Length(group.Pending.Count);
        foreach (var entry in group.Pending)
        {
            output.Raw(entry.Id.ToBytes());
            output.Number(entry.DeliveredAt);
            output.Length(entry.Deliveries);
        }
        var owned = group.Pending.ToLookup(entry => entry.Consumer, entry => entry.Id, BytesComparer.Instance);
        output.Length(group.Consumers.Count);
        foreach (var consumer in group.Consumers)
        {
            output.Text(consumer.Name.Span);
            output.Number(consumer.SeenAt);
            if (encoding >= RdbType.Stream3) output.Number(consumer.ActiveAt);
            output.Length(owned[consumer.Name].Count());
            foreach (var id in owned[consumer.Name]) output.Raw(id.ToBytes());
        }
    }

    private static void WriteId(PayloadWriter output, StreamId id)
    {
        output.Unsigned(id.Milliseconds);
        output.Unsigned(id.Sequence);
    }
}
