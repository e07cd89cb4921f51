namespace KvStore.Node.Disk;

/// <summary>Identifies one start of a node.</summary>
/// <param name="Number">The number of starts of the node's data set, from 1, made durable before anything else. Every dot
/// includes it, so a node that lost its most recent writes never reuses a dot.</param>
internal readonly record struct NodeStart(uint Number);
