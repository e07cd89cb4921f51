using System.Collections.Immutable;
using KvStore.Core.Identity;
using KvStore.Core.Leaders;

namespace KvStore.Core.Replication;

/// <summary>What a leader sends with a change that it replicates.</summary>
/// <param name="Term">The leader's term; none if it has no term.</param>
/// <param name="Replies">The replies of the commands that made the change.</param>
internal readonly record struct Replicated(Term Term, ImmutableArray<CachedReply> Replies);
