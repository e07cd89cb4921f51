using Akka.Actor.Setup;

namespace KvStore.Persistence.Storage;

/// <summary>Keeps an actor system's journals closed and its projections stopped, for a restore or an import.</summary>
internal sealed class StoreOnlySetup : Setup;
