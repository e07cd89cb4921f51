using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Dumps;

namespace KvStore.Redis.Commands.Tests;

public sealed class ErrorKindsSpec
{
    [Theory]
    [InlineData("BUSYKEY", "Target key name already exists.", true)]
    [InlineData("ERR", "DUMP payload version or checksum are wrong", true)]
    [InlineData("ERR", "Bad data format", true)]
    [InlineData("ERR", "Invalid TTL value, must be >= 0", true)]
    [InlineData("ERR", "Invalid IDLETIME value, must be >= 0", true)]
    [InlineData("ERR", "Invalid FREQ value, must be >= 0 and <= 255", true)]
    [InlineData("ERR", "invalid expire time in 'restore' command", true)]
    [InlineData("ERR", "syntax error", true)]
    [InlineData("ERR", "value is not an integer or out of range", true)]
    [InlineData("ERR", "Invalid in another way", false)]
    public void Restore_keeps_the_errors_that_migration_tools_match(string code, string text, bool isKept) =>
        Assert.Equal(isKept, RestoreErrors.Includes(new Reply.Error(code, text)));

    [Fact]
    public void Only_errors_that_Redis_lacks_state_their_outcome()
    {
        Assert.True(ReplyCodec.StatesOutcome(new Reply.Error("ERR", "it was refused. Nothing was done.")));
        Assert.True(ReplyCodec.StatesOutcome(CommandErrors.TooLarge(2, 1)));
        Assert.False(ReplyCodec.StatesOutcome(CommandErrors.NotAnInteger));
    }
}
