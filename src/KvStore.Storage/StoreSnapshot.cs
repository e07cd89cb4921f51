using KvStore.Storage.Format;
using KvStore.Storage.Images;
using KvStore.Storage.Repairs;

namespace KvStore.Storage;

/// <summary>
/// A consistent, read-only state of the store. It never expires: until it is disposed, compactions keep every version that it
/// sees, so hold it only as long as its reads take. <see cref="StoreStatistics.OldestSnapshotAge"/> reveals a leaked snapshot. An
/// unreferenced one is released by the garbage collector and counted in <see cref="StoreStatistics.ForgottenSnapshots"/>.
/// </summary>
public sealed class StoreSnapshot : IDisposable
{
    private readonly DropHistory _drops;
    private readonly ReplacedRanges _replaced;
    private Action<SequenceNumber, bool>? _release;

    internal StoreSnapshot(
        DropHistory drops, ReplacedRanges replaced, SequenceNumber sequence, Action<SequenceNumber, bool> release)
    {
        _drops = drops;
        _replaced = replaced;
        Sequence = sequence;
        _release = release;
    }

    ~StoreSnapshot() => Release(forgotten: true);

    /// <summary>Reads see the writes up to this number.</summary>
    public SequenceNumber Sequence { get; }

    public void Dispose()
    {
        Release(forgotten: false);
        GC.SuppressFinalize(this);
    }

    /// <summary>Throws if the store has lost what the snapshot saw of a key. REQUIRES: the read has taken its view.</summary>
    internal void RequireReadable(ReadOnlySpan<byte> key)
    {
        _replaced.ThrowIfReplaced(key);
        _drops.ThrowIfDropped(key, key);
    }

    /// <summary>Like the other overload, for the bounds of an iterator.</summary>
    internal void RequireReadable(byte[]? lower, byte[]? upper)
    {
        _replaced.ThrowIfReplaced(lower, upper);
        _drops.ThrowIfDropped(lower, upper);
    }

    private void Release(bool forgotten) => Interlocked.Exchange(ref _release, null)?.Invoke(Sequence, forgotten);
}
