using System.Runtime.CompilerServices;
using KvStore.Hosting;

// Programs that were compiled against release 0.3.0 look for these types here.
[assembly: TypeForwardedTo(typeof(KvStoreClientOptions))]
[assembly: TypeForwardedTo(typeof(KvStoreClusterOptions))]
[assembly: TypeForwardedTo(typeof(KvStoreLeaseOptions))]
[assembly: TypeForwardedTo(typeof(KvStorePersistenceOptions))]
[assembly: TypeForwardedTo(typeof(KvStoreServiceExtensions))]
