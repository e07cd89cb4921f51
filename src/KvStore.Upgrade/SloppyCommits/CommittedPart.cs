using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Wire;

namespace KvStore.Upgrade.SloppyCommits;

/// <summary>Runs the commands of a committed reservation, with the time and the random number of their trial run. Pure.</summary>
internal static class CommittedPart
{
    /// <summary>Returns the write of each key that the commands change.</summary>
    /// <param name="reservation">The reservation.</param>
    /// <param name="partition">Its partition.</param>
    /// <param name="contentOf">Returns the current content of a key.</param>
    /// <exception cref="WireFormatException">The commands cannot be read.</exception>
    public static List<(Key Key, WriteRequest Write)> Run(
        SloppyReservation reservation, PartitionId partition, Func<Key, KeyContent> contentOf)
    {
        if (!InvocationCodec.TryRead(reservation.Commands, out var invocation)
            || !CommandTable.TryParse(invocation, out var command, out _))
            throw new WireFormatException($"the commands of transaction {reservation.Transaction} are damaged");
        var seed = CommandSeed.Of(reservation.Transaction, (ulong)partition.Value);
        var context = new CommandContext(reservation.Time, seed, WireLimits.MaxValue)
        {
            Database = Databases.NumberOf(reservation.Bucket.Name),
            Placement = reservation.Bucket.Placement,
            IsCommitted = true,
        };
        var keys = reservation.Keys.Union(command.KeysIn(invocation).Select(name => Key.Create(name))).ToList();
        while (true)
        {
            var values = new KeyValues { Undeclared = new UndeclaredKeys(keys[0].Memory) };
            foreach (var key in keys) values.Add(key.Memory, ValueOf(contentOf(key)));
            _ = values.Run(command, invocation, context);

            // A script has used keys that it was not given, so this run is void.
            keys.AddRange(values.Undeclared.Missing.Select(name => Key.Create(name)));
            if (values.Undeclared.Missing.Count == 0)
                return [.. values.Changes.Select(change => (Key.Create(change.Key), WriteOf(change.Value, reservation)))];
        }
    }

    private static KeyValue ValueOf(KeyContent found) => found.IsHidden
        ? new() { Stamp = found.ChangeToken, History = ValueHistory.Replaced, HasHiddenValue = true }
        : new(found.Exists, found.Bytes, found.ExpiresAt)
        {
            Stamp = found.ChangeToken,
            Type = found.Members?.Type ?? ObjectType.Bytes,
            Members = found.Members,
            History = found.History,
            HasExpiredValue = found.HasExpired,
        };

    private static WriteRequest WriteOf(KeyValue after, SloppyReservation reservation)
    {
        var expiresAt = after.IsPermanent ? after.ExpiresAt : reservation.Bucket.ExpiryOf(after.ExpiresAt, reservation.Time);
        return new WriteRequest
        {
            Mode = WriteMode.Overwrite,
            Policy = reservation.Bucket.Conflicts,
            IsDelete = !after.Exists,
            Value = after.Bytes,
            Members = after.Members,
            ExpiresAt = after.Exists ? expiresAt : 0,
            History = after.History,
        };
    }
}
