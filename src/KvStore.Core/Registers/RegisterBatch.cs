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
    private readonly List<RecentRequest> _recorded = [];
    private readonly List<RequestId> _settled;
    private RegisterContent _content;
    private bool _historyChanged;

    public RegisterBatch(RegisterValue before, long wall, MajorityTime majority = default)
    {
        (_before, _wall, _majority) = (before, wall, majority);
        var expiryTime = majority.ExpiryTime(wall);
        _content = new RegisterContent(before.Data, before.ExpiresAt, before.Version, before.Floor)
        {
            Packed = PackedMembers.Of(before.Type, before.Data),
        };
        if (before.ExpiresAt != 0 && before.ExpiresAt <= expiryTime)
            _content = new RegisterContent(null, 0, before.Version + 1);
        _keepsHistory = before.History is not { } history
            || expiryTime - history.ChangedAt < RegisterRequestHistory.Window.TotalMilliseconds;
        _settled = before.History is { } previous && _keepsHistory ? [.. previous.Settled] : [];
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
            if (TryFindInHistory(request.Id, out var recorded))
            {
                request.Result = RegisterResult.Done(request.Function.ReplyToRetry(recorded));
                return recorded.Version;
            }

            if (IsSettled(request) || request.MayHaveRun && request.EarliestVersion <= EvictedVersionFor(request))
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
                Record(request, decision);
            return 0;
        }

        var packed = decision.Packed ?? PackedMembers.Of(decision.Type, decision.Data);
        var expiresAt = packed is null && decision.Data is null ? 0 : decision.ExpiresAt;
        _content = new RegisterContent(decision.Data, expiresAt, Math.Max(_content.NextVersion, decision.MinVersion))
        {
            Packed = packed,
        };
        Record(request, decision);
        return _content.Version;
    }

    /// <summary>Records this batch's time in the register, even if nothing else changes.</summary>
    public void Touch() => _historyChanged = true;

    /// <summary>Returns the value to propose; the original instance if nothing has changed.</summary>
    public RegisterValue End()
    {
        if (!IsChanged)
            return _before;
        var (recent, evicted, evictedUnsettled) = TrimHistory();
        return new RegisterValue(_content.Data, _content.Version, recent)
        {
            ExpiresAt = _content.ExpiresAt,
            Type = _content.Type,
            Floor = _content.Floor,
            History = new RegisterRequestHistory(
                Math.Max(_wall, _before.History?.ChangedAt ?? 0), evicted, evictedUnsettled, [.. _settled]),
        };
    }

    private void Record(RegisterRequest request, in RegisterDecision decision)
    {
        _historyChanged = true;
        _recorded.Add(new RecentRequest(request.Id, _content.Version)
        {
            Answer = decision.EncodedReply.Length <= RegisterRequestHistory.MaxReplyBytes ? decision.EncodedReply : default,
        });
        if (request.Settled is { } settled)
            Settle(new RequestId(request.Id.Session, settled));
    }

    private bool TryFindInHistory(RequestId id, out RecentRequest found)
    {
        found = default;
        foreach (var entry in _before.Recent)
        {
            if (entry.Id == id)
                found = entry;
        }

        foreach (var entry in _recorded)
        {
            if (entry.Id == id)
                found = entry;
        }

        return !found.Id.IsNone;
    }

    /// <summary>
    /// Whether the sender has reported this request as finished (settled), which makes this copy a delayed duplicate.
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

    private ulong EvictedVersionFor(RegisterRequest request) => (_before.History, request.Settled) switch
    {
        (null, null) => EvictedVersionWithoutHistory,
        (null, _) => 0,
        ({ } history, null) => history.EvictedVersion,
        ({ } history, _) => history.EvictedUnsettledVersion,
    };

    private void Settle(RequestId sender)
    {
        var index = _settled.FindIndex(previous => previous.Session == sender.Session);
        if (index >= 0)
        {
            if (_settled[index].Sequence > sender.Sequence)
                sender = _settled[index];
            _settled.RemoveAt(index);
        }

        _settled.Add(sender);
    }

    /// <summary>
    /// Trims the request history. For senders that report which replies they have received, it keeps the unsettled requests, up
    /// to a limit. For all other senders it keeps the latest requests. Also returns the highest evicted version of each kind.
    /// </summary>
    private (ImmutableArray<RecentRequest> Recent, ulong Evicted, ulong EvictedUnsettled) TrimHistory()
    {
        var (evicted, evictedUnsettled) = _before.History is { } history
            ? (history.EvictedVersion, history.EvictedUnsettledVersion)
            : (EvictedVersionWithoutHistory, 0ul);
        while (_settled.Count > RegisterRequestHistory.MaxSenders)
        {
            _settled.RemoveAt(0);
            evictedUnsettled = _before.Version;
        }

        var settled = new Dictionary<ulong, ulong>(_settled.Count);
        foreach (var sender in _settled)
            settled[sender.Session] = sender.Sequence;

        var recent = ImmutableArray.CreateBuilder<RecentRequest>(_recorded.Count + 16);
        var (unsettled, ofUnreportingSenders, bytes) = (0, 0, 0);
        for (var i = _before.Recent.Length + _recorded.Count - 1; i >= 0; i--)
        {
            var isNew = i >= _before.Recent.Length;
            var entry = isNew ? _recorded[i - _before.Recent.Length] : _before.Recent[i];
            if (!_keepsHistory && !isNew)
            {
                if (!_before.History!.ReportsReceivedReplies(entry.Id.Session))
                    evicted = Math.Max(evicted, entry.Version);
                continue;
            }

            if (settled.TryGetValue(entry.Id.Session, out var settledUpTo))
            {
                if (entry.Id.Sequence <= settledUpTo)
                    continue;
                if (unsettled == RegisterRequestHistory.MaxUnsettled)
                {
                    evictedUnsettled = Math.Max(evictedUnsettled, entry.Version);
                    continue;
                }

                unsettled++;
            }
            else if (ofUnreportingSenders == RegisterValue.MaxRecent)
            {
                evicted = Math.Max(evicted, entry.Version);
                continue;
            }
            else
            {
                ofUnreportingSenders++;
            }

            bytes += entry.Answer.Length;
            recent.Add(bytes <= RegisterRequestHistory.MaxTotalReplyBytes ? entry : entry with { Answer = default });
        }

        recent.Reverse();
        return (recent.DrainToImmutable(), evicted, evictedUnsettled);
    }
}
