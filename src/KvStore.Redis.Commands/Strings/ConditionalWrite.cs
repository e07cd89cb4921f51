using KvStore.Core.Causality;
using KvStore.Core.Objects;
using KvStore.Core.RollingUpgrade;

namespace KvStore.Redis.Commands.Strings;

/// <summary>
/// The sender's state machine for a conditional write, which the HTTP API and the .NET client share. The expected causal context
/// is compared with that of a fresh read, and the leader then checks the stamp of the state that this read found. If the stamp
/// differs, both steps are repeated. The owner performs the I/O until there is an <see cref="Outcome"/>. Not thread-safe.
/// </summary>
/// <param name="write">The write, without a stamp.</param>
/// <param name="expected">The causal context that the key must still have, or null if it must have no value.</param>
internal sealed class ConditionalWrite(WriteIf write, ReadOnlyMemory<byte>? expected)
{
    private int _rejections;

    public enum Result
    {
        Written,

        /// <summary>The key has a value, but must have none.</summary>
        Present,

        /// <summary>The key has been written or deleted, or has expired, since the expected context was read.</summary>
        Changed,

        /// <summary>The primaries still differed after <see cref="WriteIf.MaxTries"/> attempts.</summary>
        Diverged,
    }

    /// <summary>Null while another step is needed.</summary>
    public Result? Outcome { get; private set; }

    /// <summary>Whether the next step is to read the key. Otherwise it is to run <see cref="Command"/>.</summary>
    public bool NeedsRead { get; private set; } = expected is not null;

    /// <summary>Whether the read must repair the primaries before it returns.</summary>
    public bool NeedsRepair => _rejections > 0;

    public WriteIf Command { get; private set; } = write;

    /// <param name="context">The context that the read has returned.</param>
    /// <param name="state">The state that it has found.</param>
    /// <param name="hasValue">Whether that state had a value at the time of the read.</param>
    /// <param name="level">The cluster version.</param>
    public void OnRead(ReadOnlyMemory<byte> context, SiblingSet state, bool hasValue, int level)
    {
        NeedsRead = false;
        var requiresValue = hasValue && Version7.CanRequireValue(level);
        if (!context.Span.SequenceEqual(expected!.Value.Span)) Outcome = Result.Changed;
        else Command = Command with { Stamp = ObjectView.StampOf(state), RequiresValue = requiresValue };
    }

    /// <summary>Handles the leader's reply to <see cref="Command"/>, which is 0 if it did not write.</summary>
    public void OnReply(long reply)
    {
        if (reply != 0)
        {
            Outcome = Result.Written;
            Command = Command.AsWritten(reply);
        }
        else if (expected is null) Outcome = Result.Present;
        else if (++_rejections == WriteIf.MaxTries) Outcome = Result.Diverged;
        else NeedsRead = true;
    }
}
