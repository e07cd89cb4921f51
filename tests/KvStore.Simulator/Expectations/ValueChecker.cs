namespace KvStore.Simulator.Expectations;

/// <summary>
/// Checks one key with string values for <see cref="UserChecker"/>. Whatever a reply says about the key's state is judged as a
/// read: a successful <c>SET NX</c>, for example, has read that there was no value. An instance makes one check.
/// </summary>
internal sealed class ValueChecker
{
    private readonly IReadOnlyList<UserCall> _calls;
    private readonly FaultLog _faults;
    private readonly bool _isLastWriterWins;
    private readonly ILookup<string, UserCall> _readsOf;
    private readonly List<PossibleWrite> _writes;
    private readonly Dictionary<string, PossibleWrite> _writeOf;
    private readonly LossChecker _losses;

    /// <param name="calls">The key's calls, in the order in which they ended.</param>
    /// <param name="faults">The injected faults.</param>
    /// <param name="isLastWriterWins">Whether every client gets only the latest version, which can be a delete.</param>
    public ValueChecker(IReadOnlyList<UserCall> calls, FaultLog faults, bool isLastWriterWins)
    {
        _calls = calls;
        _faults = faults;
        _isLastWriterWins = isLastWriterWins;
        _readsOf = calls.SelectMany(call => call.Reply.Values ?? [], (call, value) => (Call: call, Value: value))
            .ToLookup(read => read.Value, read => read.Call);
        _writes =
        [
            .. calls.Where(call => call.Request.Verb != Verb.Get && !call.IsRefused)
                .Select(call => new PossibleWrite(call, faults, _readsOf[call.Request.Value ?? ""].FirstOrDefault()?.Ended)),
        ];
        _writeOf = _writes.Where(write => write.Value is not null).ToDictionary(write => write.Value!);
        _losses = new LossChecker(_writeOf, faults.ClockSkew, isLastWriterWins);
    }

    public Violation? Check() => _calls.Select(CheckReply).FirstOrDefault(violation => violation is not null);

    /// <summary>Returns the values that a reply says the key had; null if it does not say.</summary>
    private static IReadOnlyList<string>? ValuesFoundBy(UserCall call) => call switch
    {
        { IsAcknowledged: false } => null,
        { Request.Verb: Verb.SetIfAbsent } => [],
        { Request.Verb: Verb.SetIfUnchanged } => call.Request.Basis!.Reply.Values,
        _ => call.Reply.Values,
    };

    private Violation? CheckReply(UserCall call)
    {
        var values = ValuesFoundBy(call);
        if (values is null && !call.Reply.FoundValue) return null;
        if (values?.Select(value => CheckOrigin(call, value)).FirstOrDefault(wrong => wrong is not null) is { } unwritten)
            return unwritten;
        if (!_faults.HadMajority(call)) return null;

        var writes = _writes.FindAll(write => write.Call != call && write.Call.Began <= call.Ended);
        if (values is null) return CheckSomeValueIsLeft(call, writes);
        var shown = values.Select(value => _writeOf[value]).ToList();
        return CheckOneWinner(call, shown, writes)
            ?? CheckNoneIsReplaced(call, shown, writes)
            ?? _losses.Check(call, shown, writes, HasAllSiblings(call))
            ?? CheckLatestIsShown(call, shown, writes);
    }

    private bool HasAllSiblings(UserCall call) =>
        !_isLastWriterWins && (call.Request.Verb == Verb.SetIfUnchanged ? call.Request.Basis! : call).Reply.HasAllSiblings;

    /// <summary>Holds for stale reads too.</summary>
    private Violation? CheckOrigin(UserCall read, string value)
    {
        if (_writeOf.TryGetValue(value, out var write) && write.Call.Began <= read.Ended) return null;
        return _calls.FirstOrDefault(call => call.IsRefused && call.Request.Value == value) is { } refused
            ? new("refused write took effect", $"has '{value}', whose write was refused", read, refused)
            : new("unwritten value", $"has '{value}', which nobody had written", read);
    }

    private static PossibleWrite? ReplacerOf(PossibleWrite earlier, UserCall read, List<PossibleWrite> writes) =>
        writes.FindLast(write => write.CountsFrom < read.Began && write.MustReplace(earlier));

    private static Violation? CheckSomeValueIsLeft(UserCall read, List<PossibleWrite> writes)
    {
        if (writes.Exists(write => write.Value is not null && ReplacerOf(write, read, writes) is null)) return null;
        return writes.FindLast(write => write.Value is null && write.CountsFrom < read.Began) is { } delete
            ? new("undone delete", "has a value, although all were deleted", read, delete.Call)
            : new("unwritten value", "has a value, although none was written", read);
    }

    private static Violation? CheckNoneIsReplaced(UserCall read, List<PossibleWrite> shown, List<PossibleWrite> writes)
    {
        foreach (var old in shown)
        {
            if (ReplacerOf(old, read, writes) is not { } later) continue;
            UserCall[] causes = [old.Call, later.Call];
            if (later.Value is null) return new("undone delete", $"has '{old.Value}', which was deleted", read, causes);
            if (shown.Contains(later))
                return new("overwritten value returned", $"has '{old.Value}' beside '{later.Value}'", read, causes);
            if (later.MayHaveExpiredBy(read.Ended))
                return new("overwritten value returned", $"has '{old.Value}' after '{later.Value}' expired", read, causes);
            return new("stale read", $"has '{old.Value}', which '{later.Value}' had replaced", read, causes);
        }
        return null;
    }

    /// <summary>Conditional writes exclude each other even if neither had ended when the other began.</summary>
    private Violation? CheckOneWinner(UserCall call, List<PossibleWrite> shown, List<PossibleWrite> writes)
    {
        if (!call.Request.IsConditional) return null;
        foreach (var rival in writes.Where(write => write.Call is { IsAcknowledged: true, Request.IsConditional: true }))
        {
            if (shown.Find(taken => ValuesFoundBy(rival.Call)!.Contains(taken.Value!)) is { } both)
                return new("two winners", $"had '{both.Value}' for two writes that each replaced it", call, rival.Call);
            var areBothCreations = call.Request.Verb == Verb.SetIfAbsent && rival.Call.Request.Verb == Verb.SetIfAbsent;
            if (areBothCreations && !MayBeRemovedBetween(call, rival.Call))
                return new("two winners", "was absent for two writes, and nothing removed the first", call, rival.Call);
        }
        return null;
    }

    /// <summary>Whether a delete or an expiry may have come between two writes, in either order.</summary>
    private bool MayBeRemovedBetween(UserCall one, UserCall other) => _writes.Exists(write =>
        MayRemoveBetween(write, first: one, second: other) || MayRemoveBetween(write, first: other, second: one));

    private bool MayRemoveBetween(PossibleWrite write, UserCall first, UserCall second)
    {
        if (write.Call == second || first.Began > second.Ended || write.Call.Began > second.Ended) return false;
        if (write.Value is not null && !write.MayHaveExpiredBy(second.Ended)) return false;

        // A version that the first write has not seen can hide it, if a fast clock made it the later one.
        var mayHide = (write.Value is not null || _isLastWriterWins) && write.CountsFrom >= first.Began;
        return write.MadeBy >= first.Began - (mayHide ? _faults.ClockSkew : TimeSpan.Zero);
    }

    /// <summary>Of concurrent versions, a Redis client gets the later, whose expiry must not reveal the earlier.</summary>
    private Violation? CheckLatestIsShown(UserCall read, List<PossibleWrite> shown, List<PossibleWrite> writes)
    {
        if (HasAllSiblings(read) || shown is not [var old]) return null;
        foreach (var later in writes.Where(write => write.Value is not null && write != old && write.CountsFrom < read.Began))
        {
            var wasPreferred = _readsOf[later.Value!].Any(earlier => earlier.Ended < read.Began
                && old.CountsFrom < earlier.Began && !HasAllSiblings(earlier) && _faults.HadMajority(earlier));
            if (old.MayBeLaterThan(later) && !wasPreferred) continue;

            // A delete that has not seen the earlier version removes only the later one.
            if (writes.Exists(write => write.Value is null && write.MadeBy >= later.Call.Began)) continue;
            UserCall[] causes = [old.Call, later.Call];
            return later.MayHaveExpiredBy(read.Ended)
                ? new("overwritten value returned", $"has '{old.Value}' after '{later.Value}' expired", read, causes)
                : new("stale read", $"has '{old.Value}' instead of the later '{later.Value}'", read, causes);
        }
        return null;
    }
}
