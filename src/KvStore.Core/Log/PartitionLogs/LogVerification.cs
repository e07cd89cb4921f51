using KvStore.Core.Calls;

namespace KvStore.Core.PartitionLogs;

/// <summary>Has the members compare checksums now, and reports the result. Owned by a <see cref="PartitionLog"/>.</summary>
internal sealed class LogVerification(LogMember member, ChecksumVote checksums, LogOptions options, LogOutput output)
{
    private LogCall? _call;

    /// <summary>The applied slot at the time of the request; null if there is no request.</summary>
    private ulong? _after;

    public void Begin(CallQueue calls, TimeSpan now)
    {
        _after = member.State.Applied.Slot;
        if (member.State.IsEmpty) End(isSound: true);
        else if (_call is null) calls.Add(_call = new LogCall(new VerifyNow(), now + options.LongestPause));
    }

    public void OnReply(LogCall call, LogResult result)
    {
        if (call != _call) return;
        _call = null;
        if (result.Status != RequestResult.Done) End(isSound: false);
    }

    public void Advance(LogHealth health, in LogView view)
    {
        if (_after is not { } after) return;
        if (health is LogHealth.Damaged or LogHealth.Copying) End(isSound: false);
        else if (checksums.AgreeAfter(after, view) is { } agree) End(agree);
    }

    private void End(bool isSound)
    {
        _after = null;
        output.Effects.Add(new LogEffect.Verified(isSound));
    }

    private sealed class VerifyNow : IRowFunction
    {
        public bool IsRead => true;

        public LogResult Run(BatchContext batch, in CallIdentity call)
        {
            batch.Agenda = batch.Agenda with { VerifyAt = LogAgenda.AtOnce };
            return LogResult.Done();
        }
    }
}
