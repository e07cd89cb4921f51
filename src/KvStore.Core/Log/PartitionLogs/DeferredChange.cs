using KvStore.Core.Binary;
using KvStore.Core.Journals;
using KvStore.Core.Placement;
using KvStore.Core.Rows;

namespace KvStore.Core.PartitionLogs;

/// <summary>The content of an <see cref="Outbox"/> entry: a change that cannot fail at its destination. Immutable.</summary>
internal abstract record DeferredChange
{
    protected enum Kind
    {
        Rows = 0,
        IndexEvents = 1,
        UnindexEvents = 2,
        Extension = 3,
        ReindexEvents = 4,
        ReindexLayout = 5,
    }

    /// <inheritdoc cref="IRowFunction.MayStoreValue"/>
    public virtual bool MayStoreValue => true;

    /// <inheritdoc cref="IRowFunction.Scans"/>
    public virtual bool Scans => false;

    /// <summary>Whether an entry from before a rewind is dropped, because its source sends the change again.</summary>
    public virtual bool IsSentAgainAfterRewind => false;

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static DeferredChange? Decode(ReadOnlyMemory<byte> bytes, ILogExtension? extension)
    {
        var reader = new FieldReader(bytes);
        DeferredChange? change = (Kind)reader.Count(byte.MaxValue) switch
        {
            Kind.Rows => new DeferredRows(RowWrite.ReadAll(ref reader)),
            Kind.IndexEvents => IndexChange.Read(ref reader, removes: false),
            Kind.UnindexEvents => IndexChange.Read(ref reader, removes: true),
            Kind.Extension => extension?.ReadChange(ref reader),
            Kind.ReindexEvents => IndexChange.Read(ref reader, removes: false) with { MayRepeat = true },
            Kind.ReindexLayout => ReindexLayout.Read(ref reader),
            _ => null,
        };
        return reader.IsDone ? change : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var fields = new FieldBuffer();
        Write(fields);
        return fields.Written;
    }

    /// <summary>Whether a ring is new enough to apply it. If not, the delivery is repeated.</summary>
    public virtual bool IsKnownTo(Ring ring) => true;

    public abstract void Apply(BatchContext batch);

    /// <summary>Writes the kind and the fields.</summary>
    protected abstract void Write(FieldBuffer fields);
}

internal sealed record DeferredRows(IReadOnlyList<RowWrite> Writes) : DeferredChange
{
    public override void Apply(BatchContext batch)
    {
        foreach (var write in Writes) batch.Rows.Apply(write);
    }

    protected override void Write(FieldBuffer fields)
    {
        fields.Count((int)Kind.Rows);
        RowWrite.WriteAll(fields, Writes);
    }
}
