using KvStore.Core.Binary;
using KvStore.Core.Identity;
using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Strong;

/// <summary>
/// A partition's reservations during a batch. Owned by a <see cref="StrongKeySet"/>.
/// <para>Invariants: (1) a key has at most one valid reservation, and a transaction at most one in the partition; (2) while there
/// is a reservation, <see cref="LogAgenda.HasReservations"/> is set.</para>
/// </summary>
internal sealed class ReservationIndex
{
    /// <summary>Further parts wait once the index has this size, because each change rewrites it.</summary>
    public const int MaxBytes = 128 << 10;

    private readonly BatchContext _batch;
    private readonly List<StrongReservation> _all;
    private readonly Dictionary<(BucketName Bucket, ulong Hash), RequestId> _holders = [];

    /// <summary>The keys of the calls of this batch that wait.</summary>
    private readonly HashSet<BucketKey> _awaited = [];
    private int _bytes;
    private bool _isChanged;

    public ReservationIndex(BatchContext batch)
    {
        _batch = batch;
        _all = batch.Agenda.HasReservations ? StrongReservation.In(batch.Rows) : [];
        foreach (var reservation in _all) Mark(reservation);
    }

    public bool IsFull => _bytes >= MaxBytes;

    public bool HasAnyInPausedBucket => _all.Exists(held => _batch.Ring.Pauses(held.Key.Bucket));

    public StrongReservation? Of(RequestId transaction) => _all.Find(held => held.Transaction.Id == transaction);

    public bool IsReserved(BucketName bucket, Key key, RequestId? except = null) =>
        _holders.TryGetValue((bucket, StrongReservation.HashOf(key)), out var holder) && holder != except;

    public bool IsAwaited(BucketName bucket, Key key) => _awaited.Contains(new BucketKey(bucket, key));

    /// <summary>
    /// Returns the stamps of the reservations that a listing or a count must wait for, or null if there are none. It needs only
    /// those that it has found at first, so later transactions cannot starve it.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="bucket">The bucket that is listed.</param>
    /// <param name="earlier">The previous result for the same call; null at first.</param>
    public static IReadOnlySet<ulong>? AwaitedByListing(BatchContext batch, BucketName bucket, IReadOnlySet<ulong>? earlier)
    {
        if (!batch.Agenda.HasReservations) return null;
        var stamps = batch.Keys.Reservations._all
            .Where(held => held.HasResult && held.Key.Bucket == bucket && held.IsValidIn(batch.Ring))
            .Select(held => held.Stamp)
            .Where(stamp => earlier is null || earlier.Contains(stamp))
            .ToHashSet();
        return stamps.Count > 0 ? stamps : null;
    }

    /// <summary>
    /// Returns the result of a call that must wait. Later parts leave all its keys alone, or it might never find them all free.
    /// </summary>
    public LogResult Await(BucketName bucket, IReadOnlyList<Key> keys)
    {
        foreach (var key in keys) _awaited.Add(new BucketKey(bucket, key));
        return LogResult.Done(LogAnswer.KeyReserved.Instance);
    }

    /// <summary>Replaces any earlier reservation of the same transaction.</summary>
    public void Add(StrongReservation reservation, ReadOnlyMemory<byte> result)
    {
        if (Of(reservation.Transaction.Id) is { } earlier) Remove(earlier);
        if (reservation.HasResult) _batch.Rows.Put(reservation.ResultRow, result);
        _all.Add(reservation);
        Mark(reservation);
        OnChanged();
    }

    public void Remove(StrongReservation reservation)
    {
        if (reservation.HasResult) _batch.Rows.Delete(reservation.ResultRow);
        _all.Remove(reservation);
        OnChanged();
        if (!reservation.IsValidIn(_batch.Ring)) return;
        _bytes -= reservation.Bytes;
        foreach (var hash in reservation.KeyHashes) _holders.Remove((reservation.Key.Bucket, hash));
    }

    /// <summary>Removes the reservations of dropped and emptied buckets.</summary>
    public void RemoveVoid()
    {
        _all.FindAll(held => !held.IsValidIn(_batch.Ring)).ForEach(Remove);
        // A salvaged log only assumes that it has reservations.
        if (_all.Count == 0) OnChanged();
    }

    public void Flush()
    {
        if (!_isChanged) return;
        var fields = new FieldBuffer(_bytes);
        foreach (var reservation in _all) reservation.Write(fields);
        if (_all.Count > 0) _batch.Rows.Put(StrongReservation.IndexRow, fields.Written);
        else _batch.Rows.Delete(StrongReservation.IndexRow);
    }

    private void Mark(StrongReservation reservation)
    {
        if (!reservation.IsValidIn(_batch.Ring)) return;
        _bytes += reservation.Bytes;
        foreach (var hash in reservation.KeyHashes) _holders[(reservation.Key.Bucket, hash)] = reservation.Transaction.Id;
    }

    private void OnChanged()
    {
        _isChanged = true;
        _batch.Agenda = _batch.Agenda with { HasReservations = _all.Count > 0 };
    }
}
