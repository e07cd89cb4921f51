using KvStore.Commands.Strings;
using KvStore.Core.Causality;
using KvStore.Core.Objects;

namespace KvStore.Commands.Tests;

/// <summary>Tests the steps of a conditional write. The test plays the reads and the leader.</summary>
public sealed class ConditionalWriteSpec
{
    private static readonly WriteIf Write = new("new"u8.ToArray(), ExpiresAt: 0);
    private static readonly ReadOnlyMemory<byte> Seen = "seen"u8.ToArray();

    [Theory]
    [InlineData(1, ConditionalWrite.Result.Written)]
    [InlineData(0, ConditionalWrite.Result.Present)]
    internal void A_write_to_an_absent_key_needs_no_read(long reply, ConditionalWrite.Result outcome)
    {
        var write = new ConditionalWrite(Write, expected: null);
        Assert.False(write.NeedsRead);
        Assert.Null(write.Command.Stamp);
        write.OnReply(reply);
        Assert.Equal(outcome, write.Outcome);
    }

    [Fact]
    public void A_different_context_ends_the_write()
    {
        var write = new ConditionalWrite(Write, Seen);
        write.OnRead("other"u8.ToArray(), SiblingSet.Empty);
        Assert.Equal(ConditionalWrite.Result.Changed, write.Outcome);
    }

    [Fact]
    public void A_rejected_stamp_is_retried_after_a_repairing_read_up_to_the_limit()
    {
        var write = new ConditionalWrite(Write, Seen);
        for (var tries = 0; tries < WriteIf.MaxTries; tries++)
        {
            Assert.Null(write.Outcome);
            Assert.Equal((true, tries > 0), (write.NeedsRead, write.NeedsRepair));
            write.OnRead(Seen, SiblingSet.Empty);
            Assert.False(write.NeedsRead);
            Assert.Equal(ObjectView.StampOf(SiblingSet.Empty), write.Command.Stamp);
            write.OnReply(0);
        }
        Assert.Equal(ConditionalWrite.Result.Diverged, write.Outcome);
    }
}
