namespace KvStore.Persistence.Storage;

/// <summary>Distinguishes a journal from earlier ones in its bucket. The names of the properties are stored, as JSON.</summary>
/// <param name="Cluster">The cluster's id.</param>
/// <param name="Epoch">The epoch in which the bucket was created or last emptied.</param>
internal sealed record JournalIdentity(string Cluster, string Epoch);
