namespace KvStore.Node.Actors;

/// <summary>
/// A partition with messages that may block. It travels to a worker and back in a <see cref="Handover{TState}"/>.
/// </summary>
internal sealed record Loan<TPart>(PartitionSlot<TPart> Slot, Backlog Messages)
    where TPart : class, IHostedPart;
