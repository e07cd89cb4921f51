using System.Collections.Immutable;
using KvStore.Core.Clocks;
using KvStore.Core.Identity;

namespace KvStore.Core.Registers;

/// <summary>
/// Applies a batch of requests to a register in order. An expired value is deleted first, which counts as an ordinary change.
/// Owned by a <see cref="RegisterLeader"/> for one batch; not thread-safe.
/// <para>Invariants: (1) a request that is in the history gets its recorded reply and does not run; (2) a request that may have
/// run but is no longer in the history does not run; (3) a retry that changes nothing is still recorded, so that a delayed
/// earlier attempt cannot contradict the reply.</para>
/// </summary>
internal sealed class RegisterBatch
{
    private readonly RegisterValue _before;
    private readonly long _wall;
    private readonly MajorityTime _majority;
    private readonly bool _keepsHistory;
    private readonly List<RecentRequest> _made = [];
    private readonly List<RequestId> _settled;
    private RegisterContent _content;
    private bool _historyChanged;

    public RegisterBatch(RegisterValue before, long wall, MajorityTime majority = default)
    {
        (_before, _wall, _majority) = (before, wall, majority);
        var reached = majority.ExpiryTime(wall);
        _content = new RegisterContent(before.Data, before.ExpiresAt, before.Version, before.Floor)
        {
            Packed = PackedMembers.Of(before.Type, before.Data),
        };
        if (before.ExpiresAt != 0 && before.ExpiresAt <= reached)
            _content = new RegisterContent(null, 0, before.Version + 1);
        _keepsHistory = before.Memory is not { } memory
            || reached - memory.ChangedAt < RegisterRequestHistory.Window.TotalMilliseconds;
        _settled = before.Memory is { } known && _keepsHistory ? [.. known.Settled] : [];
    }

    /// <summary>Whether the register's value or history has changed.</summary>
    public bool IsChanged => _historyChanged || _content.Version != _before.Version;

    /// <summary>
    /// For a value without a request history: the highest version whose request may have been evicted from the list of recent
    /// requests, or 0 if the list is not full.
    /// </summary>
    private ulong EvictedVersionWithoutHistory =>
        _before.Recent.Length < RegisterValue.MaxRecent ? 0 : _before.Recent[0].Version - 1;

    /// <summary>Runs a request, unless it has run before.</summary>
    /// <returns>The version that it produced; 0 if it changes nothing.</returns>
    public ulong Run(RegisterRequest request, ulong random)
    {
        if (!request.Function.IsRead)
        {
            if (TryRecall(request.Id, out var made))
            {
                request.Result = RegisterResult.Done(request.Function.Recall(made));
                return made.Version;
            }

            if (IsSettled(request) || request.MayHaveRun && request.EarliestVersion <= ForgottenFor(request))
            {
                request.Result = RegisterResult.Unknown(RegisterFailure.TooManyChangesSince);
                return 0;
            }
        }

        var decision = request.Function.Decide(_content, new RegisterContext(_wall, random, _majority));
        request.Result = RegisterResult.Done(decision.Answer);
        if (!decision.Changes)
        {
            if (request is { IsRepeat: true, Settled: not null, Function.IsRead: false })
                Note(request, decision);
            return 0;
        }

        var packed = decision.Packed ?? PackedMembers.Of(decision.Type, decision.Data);
        var expiresAt = packed is null && decision.Data is null ? 0 : decision.ExpiresAt;
        _content = new RegisterContent(decision.Data, expiresAt, Math.Max(_content.NextVersion, decision.LeastVersion))
        {
            Packed = packed,
        };
        Note(request, decision);
        return _content.Version;
    }

    /// <summary>Records this batch's time in the register, even if nothing else changes.</summary>
    public void Touch() => _historyChanged = true;

    /// <summary>Returns the value to propose; the original instance if nothing has changed.</summary>
    public RegisterValue End()
    {
        if (!IsChanged)
            return _before;
        var (recent, forgotten, lost) = Remembered();
        return new RegisterValue(_content.Data, _content.Version, recent)
        {
            ExpiresAt = _content.ExpiresAt,
            Type = _content.Type,
            Floor = _content.Floor,
            Memory = new RegisterRequestHistory(Math.Max(_wall, _before.Memory?.ChangedAt ?? 0), forgotten, lost, [.. _settled]),
        };
    }

    private void Note(RegisterRequest request, in RegisterDecision decision)
    {
        _historyChanged = true;
        _made.Add(new RecentRequest(request.Id, _content.Version)
        {
            Answer = decision.Kept.Length <= RegisterRequestHistory.MaxAnswer ? decision.Kept : default,
        });
        if (request.Settled is { } settled)
            Settle(new RequestId(request.Id.Session, settled));
    }

    private bool TryRecall(RequestId id, out RecentRequest found)
    {
        found = default;
        foreach (var entry in _before.Recent)
        {
            if (entry.Id == id)
                found = entry;
        }

        foreach (var entry in _made)
        {
            if (entry.Id == id)
                found = entry;
        }

        return !found.Id.IsNone;
    }

    /// <summary>
    /// Whether the sender has already confirmed the reply, which makes this request a delayed duplicate.
    /// </summary>
    private bool IsSettled(RegisterRequest request)
    {
        foreach (var sender in _settled)
        {
            if (sender.Session == request.Id.Session)
                return request.Id.Sequence <= sender.Sequence;
        }

        return false;
    }

    private ulong ForgottenFor(RegisterRequest request) => (_before.Memory, request.Settled) switch
    {
        (null, null) => EvictedVersionWithoutHistory,
        (null, _) => 0,
        ({ } memory, null) => memory.Forgotten,
        ({ } memory, _) => memory.Lost,
    };

    private void Settle(RequestId sender)
    {
        var at = _settled.FindIndex(known => known.Session == sender.Session);
        if (at >= 0)
        {
            if (_settled[at].Sequence > sender.Sequence)
                sender = _settled[at];
            _settled.RemoveAt(at);
        }

        _settled.Add(sender);
    }

    /// <summary>
    /// Trims the request history. For senders that report which replies they have received, it keeps the requests whose replies
    /// are unconfirmed, up to a limit; Lost is the highest version of one that was dropped anyway. For all other senders it keeps
    /// the latest requests; Forgotten is the highest version of one that was dropped.
    /// </summary>
    private (ImmutableArray<RecentRequest> Recent, ulong Forgotten, ulong Lost) Remembered()
    {
        var (forgotten, lost) = _before.Memory is { } memory
            ? (memory.Forgotten, memory.Lost)
            : (EvictedVersionWithoutHistory, 0ul);
        while (_settled.Count > RegisterRequestHistory.MaxSenders)
        {
            _settled.RemoveAt(0);
            lost = _before.Version;
        }

        var settled = new Dictionary<ulong, ulong>(_settled.Count);
        foreach (var sender in _settled)
            settled[sender.Session] = sender.Sequence;

        var recent = ImmutableArray.CreateBuilder<RecentRequest>(_made.Count + 16);
        var (awaited, others, bytes) = (0, 0, 0);
        for (var i = _before.Recent.Length + _made.Count - 1; i >= 0; i--)
        {
            var isNew = i >= _before.Recent.Length;
            var entry = isNew ? _made[i - _before.Recent.Length] : _before.Recent[i];
            if (!_keepsHistory && !isNew)
            {
                if (!_before.Memory!.ReportsReceivedReplies(entry.Id.Session))
                    forgotten = Math.Max(forgotten, entry.Version);
                continue;
            }

            if (settled.TryGetValue(entry.Id.Session, out var upTo))
            {
                if (entry.Id.Sequence <= upTo)
                    continue;
                if (awaited == RegisterRequestHistory.MaxAwaited)
                {
                    lost = Math.Max(lost, entry.Version);
                    continue;
                }

                awaited++;
            }
            else if (others == RegisterValue.MaxRecent)
            {
                forgotten = Math.Max(forgotten, entry.Version);
                continue;
            }
            else
            {
                others++;
            }

            bytes += entry.Answer.Length;
            recent.Add(bytes <= RegisterRequestHistory.MaxAnswers ? entry : entry with { Answer = default });
        }

        recent.Reverse();
        return (recent.DrainToImmutable(), forgotten, lost);
    }
}
