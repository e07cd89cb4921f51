using System.Text.Json;
using KvStore.Cli.Maintenance;

namespace KvStore.Cli.Backups;

public sealed class BackupStatusSpec
{
    [Fact]
    public void The_status_shows_each_backup_once_with_the_latest_time_that_any_node_knows()
    {
        using var statuses = JsonDocument.Parse("""
            [{},
             {"backups":[{"name":"a","restorable_through":null,"age_seconds":1,"summary":"Just joined.","fix":""}]},
             {"backups":[{"name":"a","restorable_through":"t","age_seconds":900,"summary":"Was down.","fix":"Check."}]},
             {"backups":[{"name":"a","restorable_through":"t","age_seconds":90,"summary":"Stalled.","fix":"Check."}]}]
            """);
        Assert.Equal("Stalled. Check.", Assert.Single(StatusCommand.DescribeBackups(statuses.RootElement.EnumerateArray())));
    }
}
