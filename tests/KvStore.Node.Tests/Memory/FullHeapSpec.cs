using System.Text;
using KvStore.Commands;
using KvStore.Core.Identity;
using KvStore.Node.Calls;
using KvStore.Node.Memory;

namespace KvStore.Node.Tests.Memory;

/// <summary>Tests commands at a leader whose heap is full.</summary>
public sealed class FullHeapSpec
{
    [Theory]
    [InlineData(10, false, false)]
    [InlineData(100_000, false, true)]
    [InlineData(100_000, true, false)]
    public void A_write_with_a_large_reply_changes_nothing_unless_it_is_committed(int bytes, bool isCommitted, bool isRefused) =>
        Check(isRefused, isCommitted, new KeyValue(true, new byte[bytes], 0), "GETDEL", arguments: 1);

    [Theory]
    [InlineData(10, false)]
    [InlineData(10_000, true)]
    public void A_long_command_ends_and_changes_nothing(int members, bool isRefused) =>
        Check(isRefused, isCommitted: false, KeyValue.Nothing, "SADD", members);

    private static void Check(bool isRefused, bool isCommitted, KeyValue stored, string name, int arguments)
    {
        var invocation = new Invocation(name, [.. Enumerable.Range(0, arguments).Select(i => Encoding.ASCII.GetBytes($"{i}"))]);
        Assert.True(CommandTable.TryParse(invocation, out var command, out _));
        var received = new ReceivedCommand(command, invocation, [new BucketKey(BucketName.Default, Key.Of("0"))], default)
        {
            Heap = new HeapGuard(100, () => 100, () => { }, TimeProvider.System),
        };
        KeyValue?[] values = [stored];
        var result = received.Run(received.Keys, values, new CommandContext(1, 1, 1 << 20) { IsCommitted = isCommitted });
        Assert.Equal((isRefused, isRefused), (result.Reply is Reply.Error { Code: "BUSY" }, values[0] is null));
    }
}
