using KvStore.Cli.Backups.Restore;

namespace KvStore.Cli.Backups;

public sealed class RestoreAdviceSpec
{
    [Theory]
    [InlineData(false, ExitCode.Failed, ExitCode.Failed)]
    [InlineData(true, ExitCode.Failed, ExitCode.Unknown)]
    [InlineData(false, ExitCode.Unknown, ExitCode.Unknown)]
    public void A_failed_restore_is_either_incomplete_or_has_changed_nothing(bool hasChanged, int stepCode, int expected)
    {
        var step = new CliException(stepCode, "Bucket 'default' has keys. Nothing was changed. Empty it.");

        var failure = RestoreAdvice.Failure(step, hasChanged, "again");

        Assert.Equal(expected, failure.ExitCode);
        Assert.Equal(expected == ExitCode.Unknown, Says("incomplete"));
        Assert.Equal(expected == ExitCode.Failed, Says("nothing was changed"));
        Assert.True(Says("has keys. Empty it."));

        bool Says(string words) => failure.Message.Contains(words, StringComparison.OrdinalIgnoreCase);
    }
}
