using System.Collections.Immutable;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Core.Transactions;

/// <summary>The commands of a transaction in one partition.</summary>
internal interface IPartFunction : IKeyFunction
{
    /// <summary>The keys that its next run needs. The first is the one by which it is routed.</summary>
    ImmutableArray<BucketKey> Keys { get; }

    /// <summary>Whether its last run has executed the commands. If not, it has changed nothing, and its reply says why.</summary>
    bool IsApplied { get; }
}

