using System.Text;

namespace KvStore.Redis.Commands.Tests;

/// <summary>
/// A command that deletes a key whatever it holds must also remove a value that the command itself does not see. A reader whose
/// clock is behind, or one that reads all siblings, would otherwise find that value after the reply.
/// </summary>
public sealed class UnseenValueSpec
{
    private const long Now = 1000;

    private static readonly KeyValue[] Unseen =
    [
        KeyValue.Value(TestKeys.Bytes("1"), expiresAt: Now - 1),
        KeyValue.Nothing with { HasExpiredValue = true },
        KeyValue.Nothing with { HasHiddenValue = true },
    ];

    [Theory]
    [InlineData("DEL k")]
    [InlineData("UNLINK k other")]
    [InlineData("GETDEL k")]
    [InlineData("DELEX k")]
    [InlineData("PEXPIRE k 0")]
    [InlineData("EXPIREAT k 1")]
    [InlineData("GETEX k PXAT 1")]
    [InlineData("INCREX k PXAT 1")]
    [InlineData("RESTORE k 1 PAYLOAD ABSTTL REPLACE")]
    [InlineData("BITOP OR k none")]
    [InlineData("SUNIONSTORE k none")]
    [InlineData("SINTERSTORE k k none")]
    [InlineData("ZUNIONSTORE k 1 none")]
    [InlineData("ZRANGESTORE k none 0 -1")]
    [InlineData("GEOSEARCHSTORE k none FROMLONLAT 0 0 BYRADIUS 1 m")]
    [InlineData("GEORADIUS none 0 0 1 m STORE k")]
    [InlineData("SORT none STORE k")]
    public void An_unconditional_delete_removes_it_and_replies_as_for_an_absent_key(string command)
    {
        var absent = Run(command, KeyValue.Nothing);
        Assert.Equal(KeyValue.Nothing, absent.After);
        Assert.All(Unseen, held =>
        {
            var (reply, after) = Run(command, held);
            Assert.Equal(absent.Reply, reply);
            Assert.False(after.MayBeSeen);
        });
    }

    [Theory]
    [InlineData("DELEX k IFEQ 1")]
    [InlineData("PEXPIRE k 0 XX")]
    [InlineData("PEXPIRE k 5000")]
    [InlineData("GETEX k PERSIST")]
    public void Other_commands_leave_it(string command) =>
        Assert.All(Unseen, held => Assert.Equal(held, Run(command, held).After));

    private static (string Reply, KeyValue After) Run(string command, KeyValue held)
    {
        var keys = new TestKeys { ["k"] = held, ["source"] = KeyValue.Value(TestKeys.Bytes("new")) };
        var dump = (Reply.Bytes)keys.Run(TestKeys.Read("DUMP", "source"), TestKeys.At(Now));
        var payload = Encoding.Latin1.GetString(dump.Value.Span);
        var reply = keys.Ask(Now, [.. command.Split(' ').Select(word => word == "PAYLOAD" ? payload : word)]);
        return (reply, keys["k"]);
    }
}
