using System.Globalization;
using KvStore.Core.Calls;
using KvStore.Core.Objects;
using static KvStore.Core.Tests.Objects.TestReplica;
using Order = System.Func<KvStore.Core.Calls.KeyContent, KvStore.Core.Calls.KeyContent?>;

namespace KvStore.Core.Tests.Objects;

/// <summary>
/// The effects of the Redis commands of the same names on a key. If the key holds another type, they start from empty.
/// </summary>
internal static class ObjectOperations
{
    public static readonly Order Del = _ => new KeyContent(false, default, 0);

    public static Order Set(string value) => _ => new KeyContent(true, Bytes(value), 0);

    public static Order ExpireAt(long at) => held => held.Exists ? held with { ExpiresAt = at } : null;

    public static Order IncrBy(long amount) =>
        held => long.TryParse(held.Exists ? Text(held.Bytes) : "0", CultureInfo.InvariantCulture, out var before)
            ? new KeyContent(true, Counter.TextOf(before + amount), held.ExpiresAt) { History = held.History.Plus(amount) }
            : null;

    public static Order HSet(string field, string value) => HSet([field], value);

    public static Order HSet(IEnumerable<string> fields, string value) =>
        On(ObjectType.Hash, hash => fields.Aggregate(hash, (all, field) => all.With(Bytes(field), Bytes(value))));

    public static Order HDel(params IEnumerable<string> fields) =>
        On(ObjectType.Hash, hash => fields.Aggregate(hash, (all, field) => all.Without(Bytes(field))));

    public static Order HExpireAt(long at, params IEnumerable<string> fields) => On(ObjectType.Hash, hash => fields.Aggregate(
        hash, (all, field) => all.Find(Bytes(field)) is { } found ? all.With(found with { ExpiresAt = at }) : all));

    public static Order TouchField(string field, long at, long now) => held =>
        held.Members?.Find(Bytes(field)) is null ? null : held with { Members = held.Members.WithExpiry(Bytes(field), at, now) };

    public static Order RPush(string element, ulong random) =>
        On(ObjectType.List, list => list.Insert(list.Count, Bytes(element), random));

    public static IEnumerable<string> Fields(int from, int count) => Enumerable.Range(from, count).Select(number => $"f{number}");

    public static Order On(ObjectType type, Func<Members, Members> change) => held =>
        change(held.Members?.Type == type ? held.Members : Members.Empty(type)) is { Count: > 0 } after
            ? new KeyContent(true, default, held.ExpiresAt) { Members = after }
            : Del(held);
}
