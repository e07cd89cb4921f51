using KvStore.Storage.Format;
using KvStore.Storage.Repairs;

namespace KvStore.Storage;

/// <summary>
/// A consistent, read-only state of the store. It never expires: until it is disposed, compactions keep every version that it
/// sees, so hold it only as long as its reads take. <see cref="StoreStatistics.OldestSnapshotAge"/> reveals a leaked snapshot. An
/// unreferenced one is released by the garbage collector and counted in <see cref="StoreStatistics.ForgottenSnapshots"/>.
/// </summary>
public sealed class StoreSnapshot : IDisposable
{
    private Action<SequenceNumber, bool>? _release;

    internal StoreSnapshot(DropHistory drops, SequenceNumber sequence, Action<SequenceNumber, bool> release)
    {
        Drops = drops;
        Sequence = sequence;
        _release = release;
    }

    ~StoreSnapshot() => Release(forgotten: true);

    /// <summary>Reads see the writes up to this number.</summary>
    public SequenceNumber Sequence { get; }

    internal DropHistory Drops { get; }

    public void Dispose()
    {
        Release(forgotten: false);
        GC.SuppressFinalize(this);
    }

    private void Release(bool forgotten) => Interlocked.Exchange(ref _release, null)?.Invoke(Sequence, forgotten);
}
