using KvStore.Core.Identity;

namespace KvStore.Core.Announcements;

/// <summary>
/// A node's blocked commands, in order of arrival for each key. A waiter is added before its first look. After that it looks only
/// when it is woken. One owner; not thread-safe.
/// <para>Invariants: (1) a change wakes the first waiter of each of the key's queues; (2) a wake-up ends only with a look that
/// began after it and found nothing, and otherwise passes to the next waiter; (3) the periodic looks are limited per tick,
/// however many waiters there are; (4) a key stays registered for a while after its last waiter.</para>
/// </summary>
internal sealed class WaitQueues
{
    /// <summary>The limit on the registered keys, each counted as its length plus <see cref="KeyBytes"/>.</summary>
    public const int MaxBytes = 32 * 1024 * 1024, KeyBytes = 256;

    public const int LooksPerTick = 64, LooksPerTickAfterLoss = 1024, LingerTicks = 10;

    public static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<BucketKey, Entry> _keys = [];

    /// <summary>The keys with waiters, by the time of their last periodic look; and the others, by age.</summary>
    private readonly LinkedList<Entry> _awaited = new(), _lingering = new();
    private long _bytes;
    private long _ticks;

    /// <summary>The number of keys at the front of <see cref="_awaited"/> that may have missed a change.</summary>
    private int _doubted;

    public bool IsEmpty => _keys.Count == 0;

    /// <summary>The waiters to notify. The owner clears the lists after each call.</summary>
    public List<Waiter> Woken { get; } = [];

    /// <summary>The keys to register, or no longer. <see cref="OnRegistered"/> must follow each new one.</summary>
    public List<(BucketKey Key, bool IsAdded)> Registrations { get; } = [];

    /// <summary>Adds a waiter, or returns false if that would exceed the limit.</summary>
    public bool TryAdd(Waiter waiter)
    {
        var bytes = waiter.Targets.Sum(target => (long)KeyBytes + target.Key.Key.Length);
        while (_bytes + bytes > MaxBytes && _lingering.First is { } oldest) Drop(oldest.Value);
        if (_bytes + bytes > MaxBytes && waiter.Targets.Any(target => !_keys.ContainsKey(target.Key))) return false;
        for (var i = 0; i < waiter.Targets.Count; i++)
        {
            var target = waiter.Targets[i];
            var entry = Open(waiter.Targets[i].Key);
            if (!entry.Queues.TryGetValue(target.Queue, out var queue)) queue = entry.Queues[target.Queue] = new();
            waiter.Places[i] = queue.AddLast((waiter, i));
        }
        return true;
    }

    /// <summary>Begins a look, for the wake-ups in <see cref="Waiter.Taken"/>. Returns false if there is none.</summary>
    public static bool BeginLook(Waiter waiter)
    {
        for (var i = 0; i < waiter.Taken.Length; i++) waiter.Taken[i] = Later(waiter.Taken[i], waiter.Pending[i]);
        Array.Clear(waiter.Pending);
        return Array.Exists(waiter.Taken, wakeUp => wakeUp != WakeUp.None);
    }

    /// <summary>Ends a look that has found nothing.</summary>
    public static void OnNothingFound(Waiter waiter) => Array.Clear(waiter.Taken);

    /// <summary>Wakes the waiters behind one whose look has failed for a reason of its own. It keeps its place.</summary>
    public void OnStalled(Waiter waiter)
    {
        foreach (var place in waiter.Places)
        {
            if (place.Next is { } next) Wake(next.Value, WakeUp.Possible);
        }
    }

    /// <summary>Removes a waiter, and passes its wake-ups on. If it was served, there may be more for the next one.</summary>
    public void Remove(Waiter waiter)
    {
        foreach (var place in waiter.Places) place.List!.Remove(place);
        for (var i = 0; i < waiter.Targets.Count; i++)
        {
            var target = waiter.Targets[i];
            var entry = _keys[waiter.Targets[i].Key];
            if (!entry.Queues.TryGetValue(target.Queue, out var queue)) continue;
            var unused = Later(waiter.Taken[i], waiter.Pending[i]);
            if (unused == WakeUp.Admitted) unused = WakeUp.Certain;
            if (queue.Count == 0) Close(entry, target.Queue);
            else if (unused > WakeUp.Shared && target.Kind != WaitKind.Read) Wake(queue.First!.Value, unused);
            else if (unused > WakeUp.Shared)
            {
                foreach (var place in queue) Wake(place, WakeUp.Shared);
            }
        }
    }

    public void OnChange(BucketKey key, AnnouncementKind kind)
    {
        if (!_keys.TryGetValue(key, out var entry)) return;
        foreach (var queue in entry.Queues.Values)
        {
            var first = queue.First!.Value;
            if (kind == AnnouncementKind.Stored) Wake(first, WakeUp.Possible);
            else if (kind == AnnouncementKind.Written || first.Waiter.Targets[first.Index].Kind == WaitKind.Consume)
                Wake(first, WakeUp.Certain);
        }
    }

    /// <summary>A change between the first look and the registration was not announced, so the key gets another look.</summary>
    public void OnRegistered(BucketKey key) => OnChange(key, AnnouncementKind.Stored);

    /// <summary>Any key may have changed without an announcement.</summary>
    public void OnMissed()
    {
        _doubted = _awaited.Count;
        LookAtNext();
    }

    public void OnTick()
    {
        _ticks++;
        while (_lingering.First is { } oldest && oldest.Value.IdleSince + LingerTicks <= _ticks) Drop(oldest.Value);
        LookAtNext();
    }

    /// <summary>Returns the first waiter for a target, with the index that the target has there.</summary>
    public (Waiter Waiter, int Index)? FirstOf(WaitTarget target) =>
        _keys.GetValueOrDefault(target.Key)?.Queues.GetValueOrDefault(target.Queue)?.First!.Value;

    public void Wake((Waiter Waiter, int Index) place, WakeUp reason)
    {
        ref var pending = ref place.Waiter.Pending[place.Index];
        if (pending == WakeUp.None) Woken.Add(place.Waiter);
        pending = Later(pending, reason);
    }

    private static WakeUp Later(WakeUp one, WakeUp other) => one > other ? one : other;

    private void LookAtNext()
    {
        var count = Math.Min(_awaited.Count, Math.Clamp(_doubted, LooksPerTick, LooksPerTickAfterLoss));
        for (_doubted = Math.Max(0, _doubted - count); count > 0; count--)
        {
            var entry = _awaited.First!.Value;
            entry.MoveTo(_awaited);
            OnChange(entry.Key, AnnouncementKind.Stored);
        }
    }

    private Entry Open(BucketKey key)
    {
        if (!_keys.TryGetValue(key, out var entry))
        {
            entry = _keys[key] = new Entry(key);
            _bytes += KeyBytes + key.Key.Length;
            Registrations.Add((key, true));
        }
        if (entry.Queues.Count == 0) entry.MoveTo(_awaited);
        return entry;
    }

    private void Close(Entry entry, string queue)
    {
        entry.Queues.Remove(queue);
        if (entry.Queues.Count > 0) return;
        entry.IdleSince = _ticks;
        entry.MoveTo(_lingering);
    }

    private void Drop(Entry entry)
    {
        entry.MoveTo(null);
        _keys.Remove(entry.Key);
        _bytes -= KeyBytes + entry.Key.Key.Length;
        Registrations.Add((entry.Key, false));
    }

    private sealed class Entry
    {
        private readonly LinkedListNode<Entry> _place;

        public Entry(BucketKey key)
        {
            Key = key;
            _place = new LinkedListNode<Entry>(this);
        }

        public BucketKey Key { get; }

        /// <summary>None of them is empty.</summary>
        public Dictionary<string, LinkedList<(Waiter Waiter, int Index)>> Queues { get; } = [];

        public long IdleSince { get; set; }

        public void MoveTo(LinkedList<Entry>? list)
        {
            _place.List?.Remove(_place);
            list?.AddLast(_place);
        }
    }
}
