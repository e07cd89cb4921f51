using KvStore.Core.Identity;

namespace KvStore.Node.AntiEntropy;

/// <summary>
/// Limits the bytes of states that all exchanges of this node have in flight to each receiver. Without it, the memory of both
/// nodes would grow with the number of exchanges. Thread-safe.
/// <para>Invariants: (1) a window exceeds its size only if it has a single reservation; (2) reservations are granted in the order
/// of their arrival.</para>
/// </summary>
/// <param name="size">Returns the current size of each window, in bytes.</param>
/// <param name="lifetime">A later reservation ends those of this age, because a closed replica misses its timers.</param>
internal sealed class ExchangeWindows(Func<long> size, TimeSpan lifetime)
{
    private readonly Lock _gate = new();

    /// <summary>The reservations for each receiver, oldest first. The granted ones precede those that wait.</summary>
    private readonly Dictionary<NodeId, List<Reservation>> _windows = [];

    /// <param name="receiver">The node that will hold the bytes.</param>
    /// <param name="bytes">The size of the reservation.</param>
    /// <param name="now">The node's monotonic clock.</param>
    /// <param name="onGranted">Runs only if it is queued: on any thread and under a lock, so it must not block.</param>
    public Reservation Reserve(NodeId receiver, long bytes, TimeSpan now, Action onGranted)
    {
        lock (_gate)
        {
            if (!_windows.TryGetValue(receiver, out var window)) _windows.Add(receiver, window = []);
            window.RemoveAll(earlier => now - earlier.MadeAt >= lifetime);
            var reservation = new Reservation(this, receiver, bytes, now);
            window.Add(reservation);
            Grant(window);
            if (!reservation.IsGranted) reservation.OnGranted = onGranted;
            return reservation;
        }
    }

    private void Release(Reservation reservation)
    {
        lock (_gate)
        {
            if (!_windows.TryGetValue(reservation.Receiver, out var window)) return;
            window.Remove(reservation);
            if (window.Count == 0) _windows.Remove(reservation.Receiver);
            else Grant(window);
        }
    }

    private void Grant(List<Reservation> window)
    {
        var room = size();
        foreach (var reservation in window)
        {
            room -= reservation.Bytes;
            if (reservation.IsGranted) continue;
            if (room < 0 && reservation != window[0]) return;
            reservation.IsGranted = true;
            reservation.OnGranted?.Invoke();
        }
    }

    /// <summary>Room in a window, or a place in its queue.</summary>
    public sealed class Reservation(ExchangeWindows windows, NodeId receiver, long bytes, TimeSpan madeAt)
    {
        public NodeId Receiver => receiver;

        public long Bytes => bytes;

        public TimeSpan MadeAt => madeAt;

        /// <summary>Whether it did not fit at once, so that its owner must wait for the callback.</summary>
        public bool WasQueued => OnGranted is not null;

        internal bool IsGranted { get; set; }

        internal Action? OnGranted { get; set; }

        /// <summary>Frees the room, or leaves the queue. Further calls do nothing.</summary>
        public void Release() => windows.Release(this);
    }
}
