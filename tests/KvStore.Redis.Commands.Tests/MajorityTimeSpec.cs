using KvStore.Core.Clocks;

namespace KvStore.Redis.Commands.Tests;

/// <summary>The leader's clock shows 9,000 ms, the majority has reached 1,000, and the key expires at 5,000.</summary>
public sealed class MajorityTimeSpec
{
    private static readonly CommandContext FastLeader = TestKeys.At(now: 9_000) with
    {
        Majority = new MajorityTime { Reached = 1_000 },
    };

    [Theory]
    [InlineData("SETNX k other", 0, 5_000)]
    [InlineData("MSETNX k other", 0, 5_000)]
    [InlineData("RENAMENX source k", 0, 5_000)]
    [InlineData("COPY source k", 0, 5_000)]
    [InlineData("PTTL k", 0, 5_000)]
    [InlineData("TTL k", 0, 5_000)]
    [InlineData("PEXPIREAT k 8000", 1, 8_000)]
    [InlineData("PEXPIRE k 100", 1, 9_100)]
    public void The_value_is_still_there(string command, long answer, long expiresAt)
    {
        var keys = Keys();
        Assert.Equal(new Reply.Integer(answer), keys.Run(TestKeys.Read(command.Split(' ')), FastLeader));
        Assert.Equal((1, expiresAt), (keys["k"].Bytes.Length, keys["k"].ExpiresAt));
    }

    [Theory]
    [InlineData("PEXPIRE k 0")]
    [InlineData("PEXPIREAT k 1000")]
    public void An_expiry_that_has_passed_on_every_clock_deletes_the_key(string command)
    {
        var keys = Keys();
        keys.Run(TestKeys.Read(command.Split(' ')), FastLeader);
        Assert.False(keys["k"].Exists);
    }

    private static TestKeys Keys() =>
        new()
        {
            ["k"] = KeyValue.Value(TestKeys.Bytes("v"), expiresAt: 5_000),
            ["source"] = KeyValue.Value(TestKeys.Bytes("other")),
        };
}
