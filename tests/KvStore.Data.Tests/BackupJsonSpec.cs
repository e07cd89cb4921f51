using KvStore.Data.Backups;

namespace KvStore.Data.Tests;

public sealed class BackupJsonSpec
{
    /// <summary>Serializing also makes them read-only, which no test of this project does.</summary>
    [Fact]
    public void The_options_are_read_only_before_concurrent_requests_share_them() => Assert.True(BackupJson.Options.IsReadOnly);
}
