using KvStore.Core.Causality;
using KvStore.Core.Objects;
using KvStore.Core.Placement;
using KvStore.Redis.Commands.Strings;

namespace KvStore.Redis.Commands.Tests;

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
        write.OnRead("other"u8.ToArray(), SiblingSet.Empty, hasValue: false, ClusterVersion.V7);
        Assert.Equal(ConditionalWrite.Result.Changed, write.Outcome);
    }

    [Fact]
    public void A_value_that_was_read_must_still_exist_at_the_leader_once_every_leader_can_check_that()
    {
        Assert.True(RequiresValue(hasValue: true, ClusterVersion.V7));
        Assert.False(RequiresValue(hasValue: false, ClusterVersion.V7));
        Assert.False(RequiresValue(hasValue: true, ClusterVersion.V6));

        static bool RequiresValue(bool hasValue, int level)
        {
            var write = new ConditionalWrite(Write, Seen);
            write.OnRead(Seen, SiblingSet.Empty, hasValue, level);
            return write.Command.RequiresValue;
        }
    }

    [Fact]
    public void A_rejected_stamp_is_retried_after_a_repairing_read_up_to_the_limit()
    {
        var write = new ConditionalWrite(Write, Seen);
        for (var tries = 0; tries < WriteIf.MaxTries; tries++)
        {
            Assert.Null(write.Outcome);
            Assert.Equal((true, tries > 0), (write.NeedsRead, write.NeedsRepair));
            write.OnRead(Seen, SiblingSet.Empty, hasValue: false, ClusterVersion.V7);
            Assert.False(write.NeedsRead);
            Assert.Equal(ObjectView.StampOf(SiblingSet.Empty), write.Command.Stamp);
            write.OnReply(0);
        }
        Assert.Equal(ConditionalWrite.Result.Diverged, write.Outcome);
    }
}
