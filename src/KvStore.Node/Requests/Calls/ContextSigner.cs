using System.Text;
using KvStore.Core.Causality;
using KvStore.Core.Placement;
using KvStore.Node.Settings;

namespace KvStore.Node.Calls;

/// <summary>
/// Creates the codec that signs and verifies causal contexts. Its key is the cluster's secret, or the cluster id if no secret is
/// set. A cluster that has an identity also signs that.
/// </summary>
internal static class ContextSigner
{
    public static CausalContextCodec Of(ClusterSettings settings, Ring ring, ClusterIdentity? identity = null) => new(
        Encoding.UTF8.GetBytes(settings.Secret.Length > 0 ? settings.Secret : ring.Cluster.ToString()),
        ring.Identity is null ? null : identity);
}
