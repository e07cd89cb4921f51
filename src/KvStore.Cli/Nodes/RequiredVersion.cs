using KvStore.Core.Placement;

namespace KvStore.Cli.Nodes;

/// <summary>Stops a bulk write before it begins if the cluster version is too low.</summary>
internal static class RequiredVersion
{
    public static void Check(int clusterVersion)
    {
        if (clusterVersion < ClusterVersion.Lowest)
            throw new CliException(
                ExitCode.Failed, $"nothing was changed. {VersionGate.Requirement(clusterVersion)} See {Installation.Kv} status.");
    }
}
