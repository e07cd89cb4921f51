using KvStore.Storage.Vfs;

namespace KvStore.Storage.Tests.Vfs;

public sealed class WritebackSpec
{
    private const long Step = Writeback.StepBytes;

    [Fact]
    public void Each_whole_step_of_a_growing_file_is_due_once()
    {
        var writeback = default(Writeback);

        Assert.Equal(0, writeback.Advance(Step - 1).Length);
        Assert.Equal((0, Step), writeback.Advance(Step));
        Assert.Equal(0, writeback.Advance(Step + 1).Length);
        Assert.Equal((Step, 2 * Step), writeback.Advance((3 * Step) + 5));
    }

    [Fact]
    public void Nothing_is_due_in_a_file_that_has_been_truncated()
    {
        var writeback = default(Writeback);
        writeback.Advance(3 * Step);

        Assert.Equal(0, writeback.Advance(Step).Length);
    }
}
