using KvStore.Cli.Maintenance;
using KvStore.Http.Contracts.Nodes;

namespace KvStore.Cli.Backups;

public sealed class BackupStatusSpec
{
    [Fact]
    public void The_status_shows_each_backup_once_with_the_latest_time_that_any_node_knows()
    {
        const string Time = "2026-01-31T12:00:00Z";
        NodeStatus[] statuses =
        [
            PartialResponse.Of<NodeStatus>("{}"),
            StatusWith(new { name = "a", age_seconds = 1, summary = "Just joined." }),
            StatusWith(new { name = "a", restorable_through = Time, age_seconds = 900, summary = "Was down.", fix = "Check." }),
            StatusWith(new { name = "a", restorable_through = Time, age_seconds = 90, summary = "Stalled.", fix = "Check." }),
        ];
        Assert.Equal("Stalled. Check.", Assert.Single(StatusCommand.DescribeBackups(statuses)));

        static NodeStatus StatusWith(object backup) => PartialResponse.Of<NodeStatus>(new { backups = new[] { backup } });
    }
}
