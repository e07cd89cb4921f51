using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;

namespace KvStore.Wire.Formats;

/// <summary>
/// Encodes a strong key's value with its record of recent requests. Every round stores and sends it, so it is compact: each
/// tracked sender appears once, and versions are stored as their distance from the latest.
/// </summary>
internal static class RegisterHistoryFields
{
    private const int MinSender = 2;
    private const int MinRecent = 4;

    public static void ValueAndHistory(this WireWriter writer, RegisterValue value)
    {
        writer.Data(value.Data);
        writer.Number(value.Version);
        writer.Number((ulong)value.ExpiresAt);
        if (value.Version == 0)
            writer.Number(value.Floor);
        writer.Flag(value.History is not null);
        var senders = value.History?.Settled ?? [];
        if (value.History is { } history)
        {
            writer.Number((ulong)history.ChangedAt);
            writer.Number(history.EvictedVersion);
            writer.Number(history.EvictedUnsettledVersion);
            writer.List(senders, static (target, sender) => target.Request(sender));
        }

        writer.Number((ulong)value.Recent.Length);
        foreach (var recorded in value.Recent)
        {
            var sender = IndexOf(senders, recorded.Id.Session);
            writer.Number((ulong)(sender + 1));
            if (sender < 0)
                writer.Number(recorded.Id.Session);
            writer.Number(recorded.Id.Sequence);
            writer.Number(value.Version - recorded.Version);
            writer.Bytes(recorded.Answer.Span);
        }
    }

    public static RegisterValue ValueAndHistory(this ref WireReader reader)
    {
        var (data, version, expiresAt) = (reader.Data(), reader.Number(), (long)reader.Number(long.MaxValue));
        var floor = version == 0 ? reader.Number() : 0;
        var history = reader.Flag() ? ReadHistory(ref reader) : null;
        var count = reader.Items(RegisterRequestHistory.MaxUnsettled + RegisterValue.MaxRecent, MinRecent);
        var recent = ImmutableArray.CreateBuilder<RecentRequest>(count);
        for (var i = 0; i < count; i++)
        {
            var sender = reader.Count(history?.Settled.Length ?? 0);
            var session = sender == 0 ? reader.Number() : history!.Settled[sender - 1].Session;
            var id = new RequestId(session, reader.Number());
            recent.Add(new RecentRequest(id, version - reader.Number(version))
            {
                Answer = reader.Bytes(RegisterRequestHistory.MaxReplyBytes),
            });
        }

        return new RegisterValue(data, version, recent.MoveToImmutable())
        {
            ExpiresAt = expiresAt,
            History = history,
            Floor = floor,
        };
    }

    private static RegisterRequestHistory ReadHistory(ref WireReader reader) => new(
        (long)reader.Number(long.MaxValue),
        reader.Number(),
        reader.Number(),
        reader.List(RegisterRequestHistory.MaxSenders, MinSender, static (ref WireReader source) => source.Request()));

    private static int IndexOf(ImmutableArray<RequestId> senders, ulong session)
    {
        for (var i = 0; i < senders.Length; i++)
        {
            if (senders[i].Session == session)
                return i;
        }

        return -1;
    }
}
