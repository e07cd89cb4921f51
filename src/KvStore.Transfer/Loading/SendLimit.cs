using KvStore.Transfer.Keys;

namespace KvStore.Transfer.Loading;

/// <summary>
/// Bounds the keys or items that an import may have sent. The bound is saved before they are sent, so that a resumed import knows
/// which of them it must not overwrite. Not thread-safe.
/// </summary>
/// <param name="done">The number that earlier runs have finished.</param>
/// <param name="earlier">The bound that earlier runs have saved.</param>
/// <param name="rate">The limit on keys or items per second, or null.</param>
/// <param name="save">Saves a new bound durably.</param>
internal sealed class SendLimit(long done, long earlier, int? rate, Func<long, Task> save)
{
    /// <summary>Saving the bound syncs the disk, so it runs ahead: with a rate, by at most a tenth of a second.</summary>
    private const int Ahead = 256, AheadOfBatches = ImportBatches.GroupKeys;

    private readonly long _earlier = earlier;
    private long _saved = earlier;
    private long _started = done;

    /// <summary>Whether an earlier run may have sent the next key or item.</summary>
    public bool IsNextRepeated => _started < _earlier;

    public Task BeforeSending(int count)
    {
        _started += count;
        if (_started <= _saved) return Task.CompletedTask;
        var ahead = count > Ahead ? AheadOfBatches : Ahead;
        _saved = _started + Math.Min(ahead, rate / 10 ?? ahead);
        return save(_saved);
    }

    /// <summary>Saves the lowest valid bound, when a run stops.</summary>
    public Task SaveExact() => save(Math.Max(_started, _earlier));
}
