using System.Collections.Immutable;
using KvStore.Core.Calls;

namespace KvStore.Core.Transactions;

/// <summary>The outcome of a transaction across partitions. A closed set.</summary>
internal abstract record TransactionOutcome
{
    private TransactionOutcome()
    {
    }

    /// <summary>All parts have run. Their encoded replies are in the order of the parts.</summary>
    public sealed record Done(ImmutableArray<ReadOnlyMemory<byte>> Replies) : TransactionOutcome;

    /// <summary>Nothing has run, because one part gave this encoded reply instead of running.</summary>
    public sealed record Rejected(ReadOnlyMemory<byte> Reply) : TransactionOutcome;

    /// <summary>Nothing has run, and nothing will.</summary>
    public sealed record NotDone(CommandFailure Reason) : TransactionOutcome;

    /// <summary>The decision is not known. Recovery commits or aborts all parts.</summary>
    public sealed record Unknown : TransactionOutcome;
}
