using System.Collections.Immutable;
using KvStore.Core.Identity;

namespace KvStore.Core.Latches;

/// <summary>A set of latches that are granted together. Apart from <see cref="OnProgress"/>, only its table uses it.</summary>
internal sealed class LatchClaim(LatchClaim.Source kind, NodeId node, TimeSpan createdAt)
{
    private bool _hasProgressed;

    public enum Source : byte
    {
        /// <summary>Runs of this node's connections. It needs the grants of all other nodes.</summary>
        Own,

        /// <summary>Runs at another node, which needs this node's grant.</summary>
        Peer,

        /// <summary>Commands that take effect one at a time. They conflict only with runs, so no other node is asked.</summary>
        Lone,

        /// <summary>A read that waits for the runs that precede it, and holds nothing.</summary>
        Barrier,
    }

    public enum Phase : byte
    {
        /// <summary>It has not been announced, and further runs may join it.</summary>
        Gathering,

        Waiting,
        Granted,
        Ended,
    }

    public Source Kind => kind;

    public NodeId Node => node;

    public TimeSpan CreatedAt => createdAt;

    public Phase State { get; set; } = kind == Source.Own ? Phase.Gathering : Phase.Waiting;

    /// <summary>Its logical time. While it gathers, its place among this node's claims that do.</summary>
    public ulong Stamp { get; set; }

    /// <summary>When it was last seen to be granted or to progress; null before that.</summary>
    public TimeSpan? ActiveAt { get; set; }

    /// <summary>Its node in the table's list of claims.</summary>
    public LinkedListNode<LatchClaim>? Place { get; set; }

    /// <summary>The first of its entries in a <see cref="LatchIndex"/>.</summary>
    public LatchIndex.Entry? Entries { get; set; }

    public int KeyCount { get; set; }

    /// <summary>The holders that wait to be told of the grant.</summary>
    public List<ILatchHolder>? Holders { get; set; }

    /// <summary>The number of holders that have not released it.</summary>
    public int Users { get; set; } = 1;

    /// <summary>The number of times that it occurs in the <see cref="Dependents"/> of other claims.</summary>
    public int Blockers { get; set; }

    /// <summary>The claims that wait for its end.</summary>
    public List<LatchClaim>? Dependents { get; set; }

    /// <summary>The nodes whose grants it lacks.</summary>
    public List<NodeId>? AwaitedNodes { get; set; }

    /// <summary>Reports that one of its commands has finished. Thread-safe.</summary>
    public void OnProgress() => Volatile.Write(ref _hasProgressed, true);

    public bool TakeProgress() => Interlocked.Exchange(ref _hasProgressed, false);

    public ImmutableArray<LatchKey> ListKeys()
    {
        var keys = ImmutableArray.CreateBuilder<LatchKey>(KeyCount);
        for (var entry = Entries; entry is not null; entry = entry.NextOfClaim) keys.Add(entry.Key);
        return keys.MoveToImmutable();
    }
}
