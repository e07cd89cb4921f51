using KvStore.Core.Binary;
using KvStore.Redis.Commands;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Following;

/// <summary>A note that a key has to be sent. It has no value, so any number of changes can be sent as one.</summary>
/// <param name="Key">The key.</param>
/// <param name="Shard">The shard whose copy has changed.</param>
/// <param name="Names">The members of a large collection that were written or removed; null to send the whole key.</param>
internal sealed record ChangedKey(SourceKey Key, int Shard = 0, HashSet<ReadOnlyMemory<byte>>? Names = null)
{
    public static ChangedKey Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        var changed = new ChangedKey(new SourceKey((int)fields.Count(), fields.Bytes()), (int)fields.Count());
        if (!fields.Flag()) return changed;
        HashSet<ReadOnlyMemory<byte>> names = new(BytesComparer.Instance);
        while (fields is { IsValid: true, IsDone: false }) names.Add(fields.Bytes());
        return changed with { Names = names };
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        fields.Count(Key.Database);
        fields.Bytes(Key.Name.Span);
        fields.Count(Shard);
        fields.Flag(Names is not null);
        foreach (var name in Names ?? []) fields.Bytes(name.Span);
        return fields.Written;
    }

    /// <summary>Adds a later change of the same key. It may change this instance's <see cref="Names"/>.</summary>
    public ChangedKey Then(ChangedKey later)
    {
        // Each shard's copy has its own names for the elements of a list.
        if (Names is null || later.Names is null || Shard != later.Shard) return later with { Names = null };
        Names.UnionWith(later.Names);
        return this;
    }
}
