using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Core.Accounts;
using KvStore.Core.Buckets;
using KvStore.Core.Placement;
using KvStore.Transfer.Formats;
using KvStore.Transfer.Keys;

namespace KvStore.Cli.Transfer;

/// <summary>The function libraries in kv export. Only an RDB file can hold them.</summary>
internal static class ExportedLibraries
{
    /// <summary>Gives the libraries to an RDB file, or warns that an export of everything lacks them.</summary>
    /// <returns>Whether it has warned.</returns>
    public static async Task<bool> AddOrWarn(
        RdbRowWriter? rdb, ClusterReader cluster, Ring ring, OwnAccount account, KeySelection filter)
    {
        var wantsLibraries = filter.Patterns.Count == 0 && (rdb is not null || filter.Buckets.Count == 0);
        if (!wantsLibraries || ring.Buckets.Find(FunctionBucket.Name) is not { } bucket) return false;

        // An account that is limited to some keys or buckets gets only those.
        if (!account.Rights.Keys.IsAll || !account.Rights.Buckets.Matches(bucket.Name)) return false;
        var mayRead = account.Refusal(Access.ToWholeBucket(Role.Read, bucket.Name).As("GET")) is null;
        var catalogue = mayRead ? await cluster.Functions(bucket) : null;
        if (catalogue is { Libraries.Count: 0 }) return false;
        if (catalogue is not null && rdb is not null)
        {
            rdb.Libraries = catalogue.Libraries;
            return false;
        }
        HttpVerb.Remark(catalogue is null
            ? $"warning: the cluster may have function libraries, which account {account.Name} cannot export. Use FUNCTION DUMP."
            : $"warning: the cluster has function libraries ({string.Join(", ", catalogue.Libraries.Select(one => one.Name))}), "
                + "which only an RDB file can hold. Save them with FUNCTION DUMP.");
        return true;
    }
}
