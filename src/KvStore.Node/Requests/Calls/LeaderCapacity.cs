namespace KvStore.Node.Calls;

/// <summary>Counts and limits the commands that wait at the leaders of a node. Thread-safe.</summary>
internal sealed class LeaderCapacity(int limit)
{
    private int _taken;

    public Share NewShare() => new(this);

    private bool TryTake()
    {
        if (Interlocked.Increment(ref _taken) <= limit) return true;
        Release(1);
        return false;
    }

    private void Release(int slots) => Interlocked.Add(ref _taken, -slots);

    /// <summary>
    /// The slots of one leader actor, including those of the commands in its mailbox. The coordinator takes them, and the actor
    /// releases them. Thread-safe.
    /// </summary>
    public sealed class Share(LeaderCapacity capacity)
    {
        private const int Closed = int.MinValue;

        private int _held;

        /// <summary>Returns false if the node is at its limit or the actor has stopped.</summary>
        public bool TryTake()
        {
            if (!capacity.TryTake()) return false;
            if (Interlocked.Increment(ref _held) > 0) return true;
            capacity.Release(1);
            return false;
        }

        /// <summary>Takes a slot even at the limit, for a request that the holders of the others may be waiting for.</summary>
        public bool TryExceed()
        {
            if (Interlocked.Increment(ref _held) <= 0) return false;
            Interlocked.Increment(ref capacity._taken);
            return true;
        }

        public void Release(int slots)
        {
            Interlocked.Add(ref _held, -slots);
            capacity.Release(slots);
        }

        /// <summary>Releases all slots. The actor calls it once, when it stops.</summary>
        public void Close() => capacity.Release(Interlocked.Exchange(ref _held, Closed));
    }
}
