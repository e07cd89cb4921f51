using KvStore.Core.Identity;

namespace KvStore.Core.Causality;

/// <summary>
/// The counters that an incarnation may use in dots. They are leased in blocks with a durable end, so that a clean restart can
/// resume after that end without persisting each counter. Owned by one replica; not thread-safe.
/// <para>Invariants: (1) no counter is issued twice; (2) none is issued above the durable end; (3) a lease resumes only an
/// incarnation that lost nothing. After a loss, skipping to the end would make the next dot claim the lost writes, and their
/// copies elsewhere would be dropped as already seen. A new incarnation begins at 1 instead.</para>
/// <para>The lease is Riak's fix for its issue kv679; the new incarnation extends that fix to data loss.</para>
/// </summary>
internal sealed class CounterLease
{
    private ulong _next;
    private ulong _end;
    private ulong _requestedEnd;

    /// <param name="incarnation">The incarnation that owns the counters.</param>
    /// <param name="next">The first counter to issue: 1 for a new incarnation, otherwise the one after the stored end.</param>
    /// <param name="end">The last counter that may be issued; already durable.</param>
    /// <param name="block">The number of counters per lease.</param>
    public CounterLease(Incarnation incarnation, ulong next, ulong end, ulong block)
    {
        Invariant.Check(next > 0 && block > 1);
        Incarnation = incarnation;
        _next = next;
        _end = end;
        _requestedEnd = end;
        Block = block;
    }

    /// <summary>The incarnation that owns the counters.</summary>
    public Incarnation Incarnation { get; }

    /// <summary>The number of counters per lease.</summary>
    public ulong Block { get; }

    /// <summary>The highest counter issued; 0 if none.</summary>
    public ulong LastTaken => _next - 1;

    /// <summary>Issues the next dot; false if the lease is exhausted and its extension is not yet durable.</summary>
    public bool TryTake(out Dot dot)
    {
        dot = default;
        if (_next > _end)
            return false;
        dot = new Dot(Incarnation, _next++);
        return true;
    }

    /// <summary>
    /// Whether half the block is used and no extension is in flight. <paramref name="end"/> is the new end to make durable.
    /// </summary>
    public bool NeedsExtension(out ulong end)
    {
        end = _end + Block;
        if (_requestedEnd > _end || _end + 1 - _next > Block / 2)
            return false;
        _requestedEnd = end;
        return true;
    }

    /// <summary>The new end is durable.</summary>
    public void OnExtended(ulong end)
    {
        Invariant.Check(end >= _end);
        _end = end;
    }
}
