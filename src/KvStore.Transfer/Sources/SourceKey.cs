using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Dumps;

namespace KvStore.Transfer.Sources;

/// <summary>A key of a Redis database. Its name may be one that KvStore does not allow.</summary>
internal readonly record struct SourceKey(int Database, ReadOnlyMemory<byte> Name)
{
    public bool Equals(SourceKey other) => Database == other.Database && Name.Span.SequenceEqual(other.Name.Span);

    public override int GetHashCode() => HashCode.Combine(Database, BytesComparer.Instance.GetHashCode(Name));

    public override string ToString() => $"key {KeyNames.Quote(Name.Span)} of database {Database}";
}
