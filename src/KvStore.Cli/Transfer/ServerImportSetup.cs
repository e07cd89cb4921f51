using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Client;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Transfer;
using KvStore.Transfer.Following;
using KvStore.Transfer.Loading;
using KvStore.Transfer.Sources;

namespace KvStore.Cli.Transfer;

/// <summary>Decides whether an import from a server continues or begins, checks both sides, and prepares its folder.</summary>
internal sealed class ServerImportSetup(VerbContext context, ServerTransfer options, WorkFolder folder)
{
    public async Task<(FollowProgress Progress, FollowTarget Target)> Prepare(KvClient client, RedisSource source)
    {
        var ring = await client.GetRingAsync();
        var saved = folder.Load<FollowProgress>(ResumeMode.Resume, "the import");
        var obstacle = ObstacleTo(saved, $"{ring.Cluster}");
        var begins = options.Restarts || (saved is null && options.Mode != ServerTransferMode.Finish);
        if (!begins && obstacle is not null) throw Refused(obstacle);
        var progress = begins
            ? new FollowProgress($"{ring.Cluster}", ring.Epoch.Generation, ring.Epoch.Number, options.Rules.Mapping)
            : saved!;
        var target = new FollowTarget(
            client, progress.Mapping, new RingEpoch(progress.Generation, progress.Epoch), options.Timeout);
        var buckets = await CheckSides(source, target);
        if (!begins) return (progress, target);

        if (obstacle is null)
        {
            RequeueShadow();
        }
        else
        {
            await WarnOfExistingKeys(buckets);
            folder.Finish();
            options.DeleteShadow();
        }
        folder.Save(progress);
        return (progress, target);
    }

    private static CliException Refused(string reason) => new(ExitCode.Failed, $"{reason} Nothing was written.");

    /// <summary>Returns the reason why an earlier import cannot be continued, or null.</summary>
    private string? ObstacleTo(FollowProgress? saved, string cluster)
    {
        if (saved is null) return $"No import of {options.Server} has begun. Give the same URL and --work as with --follow.";
        if (saved.FinishedAt is { } time)
            return $"This import was finished at {time:u}, and clients may have written to the cluster since. "
                + "To overwrite their keys with a new import, add --restart.";
        if (saved.Cluster != cluster)
            return $"The import in {options.Folder} is for another cluster. Name another folder with --work, or add --restart.";
        return options.MismatchOf(saved.Mapping);
    }

    private async Task<List<BucketName>> CheckSides(RedisSource source, FollowTarget target)
    {
        if ((await OwnAccount.ForData(context)).Rights.Role != Role.Admin)
            throw Refused("An import from a server needs the role admin. Use another account.");
        try
        {
            return await target.CheckAll(source.DatabasesOf(source.ReadLayout()), context.Cancelled);
        }
        catch (Exception problem) when (problem is RedisException or TransferAbortedException)
        {
            throw Refused(problem.Message);
        }
    }

    private async Task WarnOfExistingKeys(List<BucketName> buckets)
    {
        var contents = await BucketContents.OfAll(context);
        var used = buckets.FindAll(bucket => contents.GetValueOrDefault(bucket.Value)?.Keys is not 0);
        if (used.Count == 0) return;
        HttpVerb.Remark(
            $"warning: there are keys in {string.Join(", ", used)} already. The import overwrites those that Redis has too, and "
            + "keeps the others. For an exact copy, empty the buckets first.");
        if (options.Asks) await Confirmation.Require(context.Cancelled);
    }

    /// <summary>Only the shadow copy tells which of the keys that were sent Redis has deleted since.</summary>
    private void RequeueShadow()
    {
        using var shadow = new Shadow(options.ShadowFolder);
        foreach (var shard in shadow.Shards) new ShardWriter(shadow, shard, options.Rules).QueueAll();
        shadow.Store.Sync();
    }
}
