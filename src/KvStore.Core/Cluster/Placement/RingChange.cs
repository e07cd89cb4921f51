using KvStore.Core.Identity;

namespace KvStore.Core.Placement;

/// <summary>One change that an operator stages; several may be planned and committed together.</summary>
internal abstract record RingChange
{
    private RingChange()
    {
    }

    /// <summary>The affected node. Two staged changes may not affect the same node.</summary>
    public abstract NodeId Node { get; }

    /// <summary>Adds a node, which takes over its share of the partitions.</summary>
    public sealed record Join(RingMember Member) : RingChange
    {
        /// <summary>The highest cluster version that the node supports.</summary>
        public int Level { get; init; } = ClusterVersion.Highest;

        public override NodeId Node => Member.Id;

        public override string ToString() => $"join {Member.Id.Short()} ({Member.Address})";
    }

    /// <summary>Removes a live node after it has handed off its partitions.</summary>
    public sealed record Leave(NodeId Leaver) : RingChange
    {
        public override NodeId Node => Leaver;

        public override string ToString() => $"leave {Leaver.Short()}";
    }

    /// <summary>Removes a permanently lost node. Its partitions are rebuilt from the other replicas.</summary>
    public sealed record Remove(NodeId Lost) : RingChange
    {
        public override NodeId Node => Lost;

        public override string ToString() => $"remove {Lost.Short()}";
    }

    /// <summary>
    /// Replaces a lost node with a new one, which takes over exactly its partitions and weight. Nothing else moves.
    /// </summary>
    public sealed record Replace(NodeId Lost, RingMember Member) : RingChange
    {
        /// <summary>The highest cluster version that the new node supports.</summary>
        public int Level { get; init; } = ClusterVersion.Highest;

        public override NodeId Node => Lost;

        public override string ToString() => $"replace {Lost.Short()} by {Member.Id.Short()} ({Member.Address})";
    }
}
