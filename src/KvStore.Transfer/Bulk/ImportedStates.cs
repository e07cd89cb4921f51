using KvStore.Core.Buckets;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Core.Replication;
using KvStore.Transfer.Keys;

namespace KvStore.Transfer.Bulk;

/// <summary>
/// Turns the entries of a file into the states that a replica would store if it had written them. Not thread-safe.
/// <para>Invariant: no dot is used twice.</para>
/// </summary>
/// <param name="dots">Shared with the other threads.</param>
/// <param name="now">The time of all writes, in Unix milliseconds.</param>
internal sealed class ImportedStates(ImportedDots dots, long now) : IDisposable
{
    private static readonly int SmallObjectBytes = new ReplicaOptions().SmallObjectBytes;

    private readonly HybridTimestamp _timestamp = HybridTimestamp.AtMilliseconds(now);
    private readonly ImportedPages _pages = new(dots.Writer.Node);
    private SiblingSet _object = SiblingSet.Empty;
    private ulong _counter;

    /// <summary>The pages of the last state, if that is a large object.</summary>
    public IEnumerable<(long Page, byte[] Bytes)> Pages => _pages.All;

    /// <summary>Returns the state of the entry's key, which is complete if this is its last entry.</summary>
    public SiblingSet Add(BucketDefinition bucket, ImportEntry entry) =>
        entry.Rows[0].Type == ObjectType.Bytes ? StringsOf(bucket, entry) : AddMembers(bucket, entry);

    /// <summary>Returns the state of a single string for which the file gives no expiry.</summary>
    public SiblingSet Add(BucketDefinition bucket, ReadOnlyMemory<byte> value)
    {
        var dot = NextDot();
        var version = new Sibling(dot, value, isTombstone: false) { Timestamp = _timestamp, ExpiresAt = bucket.ExpiryOf(0, now) };
        return new SiblingSet(VersionVector.Of(dot), version);
    }

    public void Dispose() => _pages.Dispose();

    private Dot NextDot()
    {
        if (_counter % ImportedDots.RangeLength == 0) _counter = dots.Reserve();
        _counter++;
        return new Dot(dots.Writer, _counter);
    }

    private SiblingSet StringsOf(BucketDefinition bucket, ImportEntry entry)
    {
        var state = SiblingSet.Empty;
        var timestamp = _timestamp;
        foreach (var row in entry.Rows)
        {
            var version = Sibling.OfValue(NextDot(), row.Value).With(default, timestamp, row.ExpiryIn(bucket, now));
            state = ObjectWrites.Replace(state, VersionVector.Empty, version);

            // Redis clients read the latest sibling, which is the last in the file.
            timestamp = timestamp.After(timestamp);
        }
        return state;
    }

    private SiblingSet AddMembers(BucketDefinition bucket, ImportEntry entry)
    {
        var members = entry.ToMembers();
        if (entry.IsFirst)
        {
            _object = SiblingSet.Empty;
            _pages.Clear();
        }
        else
        {
            members = members.From(0).Aggregate(Members.Of(members.Type, _object.Cells), (all, member) => all.With(member));
        }

        var expiresAt = entry.Rows[0].ExpiryIn(bucket, now);
        var written = ObjectWrites.Write(_object, members, expiresAt, new CellWrite(NextDot(), _timestamp));
        var name = new BucketKey(bucket.Name, entry.Rows[0].Key);
        var changes = new PageBatch(_pages, name);
        var cells = changes.ToStoredForm(_object.Cells, written.Cells, SmallObjectBytes);
        _pages.Apply(changes);
        _object = written.With(cells.On(_pages, name));
        return _object;
    }
}
