namespace KvStore.Core.Replication;

/// <summary>The sequence number of a storage write within one replica object. Storage logs writes in this order.</summary>
internal readonly record struct StoreTicket(long Value);
