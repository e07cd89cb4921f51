using System.Runtime.CompilerServices;
using KvStore.Core.Identity;

namespace KvStore.Node.Calls;

/// <summary>
/// The term that each of this node's replicas has last promised, by which a write in flight notices that its leader is deposed.
/// Only a partition's replica records its term; any thread may read it.
/// </summary>
internal sealed class PromisedTerms
{
    /// <summary>A term is too large to be written atomically, so it is boxed.</summary>
    private readonly StrongBox<Term>?[] _terms = new StrongBox<Term>?[PartitionId.MaxCount];

    public void Record(PartitionId partition, Term term) => Volatile.Write(ref _terms[partition.Value], new(term));

    public bool IsAbove(PartitionId partition, Term term) => Volatile.Read(ref _terms[partition.Value])?.Value > term;
}
