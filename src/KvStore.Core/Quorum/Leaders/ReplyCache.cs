using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Leaders;

/// <summary>
/// Caches the replies of a partition's commands at each replica that stored their changes, so that a retry is answered without
/// running again. In memory only. Owned by one replica, but the shard's budget may evict from any thread.
/// <para>A session reports the sequence number up to which it has received its replies. Those settled replies are evicted first,
/// so that a fast sender does not displace replies that a slow one may still need.</para>
/// <para>Invariants: (1) an unsettled reply stays for <see cref="KeepFor"/>, unless the cache exceeds <see cref="MaxReplies"/> or
/// <see cref="MaxBytes"/> or the budget, and evicts the oldest; (2) for a reply over <see cref="MaxReplyBytes"/> bytes, or
/// <see cref="MaxSequenceBytes"/> for a sequence, only the fact that the command ran is kept.</para>
/// </summary>
internal sealed class ReplyCache(ReplyBudget budget)
{
    /// <summary>Longer than a request may take, with all its attempts.</summary>
    public static readonly TimeSpan KeepFor = TimeSpan.FromMinutes(2);

    public const int MaxReplies = 20_000;
    public const int MaxBytes = 4 * 1024 * 1024;
    public const int MaxReplyBytes = 1024;

    /// <summary>The limit for the replies of a connection's consecutive commands on one key, which share a request.</summary>
    public const int MaxSequenceBytes = 4 * 1024;

    /// <summary>The estimated memory of a reply without its bytes, and of a session without its replies.</summary>
    private const int ReplyBytes = 96, SessionBytes = 256;

    /// <summary>The interval between sweeps, which clean up idle sessions.</summary>
    private static readonly TimeSpan SweepEvery = TimeSpan.FromSeconds(10);

    private readonly Dictionary<ulong, ReplyQueue> _sessions = [];
    private TimeSpan _sweptAt;
    private long _bytes;
    private Term _term;

    /// <summary>The time up to which unsettled replies may be missing; null after a loss whose time is not known yet.</summary>
    private TimeSpan? _lostUpTo;

    /// <summary>The number of cached replies.</summary>
    public int Count { get; private set; }

    /// <summary>The keys whose cached replies may be unreliable.</summary>
    public RecentConflicts RecentConflicts { get; } = new();

    /// <summary>Returns the reply as it is cached: empty if it is too long.</summary>
    public static ReadOnlyMemory<byte> Cacheable(ReadOnlyMemory<byte> answer, int maxBytes) =>
        answer.Length <= maxBytes ? answer : default;

    public bool TryFind(RequestId request, out ReadOnlyMemory<byte> answer)
    {
        using var locked = budget.Gate.EnterScope();
        answer = default;
        return _sessions.TryGetValue(request.Session, out var session) && session.TryFind(request.Sequence, out answer);
    }

    public ImmutableArray<CachedReply> FindAll(ImmutableArray<RequestId> requests)
    {
        var replies = ImmutableArray.CreateBuilder<CachedReply>();
        foreach (var request in requests)
        {
            if (TryFind(request, out var reply)) replies.Add(new CachedReply(request, reply));
        }
        return replies.DrainToImmutable();
    }

    /// <summary>Evicts a session's replies up to this sequence number, which it has received.</summary>
    public void Settle(ulong session, ulong upTo)
    {
        using var locked = budget.Gate.EnterScope();
        if (upTo == 0 || !_sessions.TryGetValue(session, out var known)) return;
        while (known.TryPeek(out var first) && first.Sequence <= upTo) EvictOldest(known);
    }

    public void Remember(ImmutableArray<CachedReply> answers, TimeSpan now) => Add(answers, now, hasEffect: true, term: null);

    /// <summary>Caches replies until the next term, unless the term in which they were computed has already ended.</summary>
    public void RememberWithoutEffect(ImmutableArray<CachedReply> answers, TimeSpan now, Term? term) =>
        Add(answers, now, hasEffect: false, term);

    /// <summary>Caches copies of the replies, because a slice would keep its whole message in memory.</summary>
    private void Add(ImmutableArray<CachedReply> answers, TimeSpan now, bool hasEffect, Term? term)
    {
        if (answers.IsEmpty) return;
        using var locked = budget.Gate.EnterScope();
        if (term < _term) return;
        _lostUpTo ??= now;
        if (Count == 0) budget.Track(this);
        foreach (var (request, answer) in answers)
        {
            var kept = Cacheable(answer, MaxSequenceBytes).Span;
            if (!_sessions.TryGetValue(request.Session, out var session))
            {
                _sessions.Add(request.Session, session = new ReplyQueue());
                budget.Used += SessionBytes;
            }
            session.Enqueue(request.Sequence, kept, now, hasEffect);
            Count++;
            _bytes += kept.Length;
            budget.Used += kept.Length + ReplyBytes;
        }
        if (now - _sweptAt >= SweepEvery || Count > MaxReplies || _bytes > MaxBytes) Sweep(now);
        budget.Enforce(now);
    }

    /// <summary>Hides the replies without effect. No other primary has them, so a new leader may run those commands.</summary>
    public void OnNewTerm(Term term)
    {
        using var locked = budget.Gate.EnterScope();
        _term = term;
        foreach (var session in _sessions.Values) session.OnNewTerm();
    }

    /// <summary>Clears the cache, because the changes may not have been stored.</summary>
    public void Clear()
    {
        using var locked = budget.Gate.EnterScope();
        Evict(TimeSpan.MaxValue);
        _lostUpTo = null;
    }

    /// <summary>Records that the cache may lack the reply to any command that was sent before this time.</summary>
    public void MarkIncomplete(TimeSpan now)
    {
        lock (budget.Gate) _lostUpTo = now;
    }

    /// <summary>Records that the replica has been opened, and has lost its earlier replies unless it is unused.</summary>
    public void OnOpened(bool isUnused, TimeSpan now) => MarkIncomplete(isUnused ? now - KeepFor : now);

    /// <summary>Returns the time for which no unsettled reply has been lost.</summary>
    public TimeSpan IntactFor(TimeSpan now)
    {
        lock (budget.Gate) return now - (_lostUpTo ??= now);
    }

    /// <summary>Evicts the replies that were cached up to a time. The caller holds the budget's lock.</summary>
    public void Evict(TimeSpan upTo)
    {
        foreach (var (id, session) in _sessions)
        {
            while (session.TryPeek(out var first) && first.At <= upTo)
            {
                if (first.At > _lostUpTo) _lostUpTo = first.At;
                EvictOldest(session);
            }
            if (session.Count == 0 && _sessions.Remove(id)) budget.Used -= SessionBytes;
            else session.Shrink();
        }
    }

    private void Sweep(TimeSpan now)
    {
        _sweptAt = now;
        var maxAge = KeepFor;
        do
        {
            Evict(upTo: now - maxAge);
            maxAge /= 2;
        }
        while (Count > MaxReplies || _bytes > MaxBytes);
    }

    private void EvictOldest(ReplyQueue session)
    {
        var length = session.Dequeue();
        _bytes -= length;
        budget.Used -= length + ReplyBytes;
        Count--;
    }
}
