using KvStore.Core.PartitionLogs;

namespace KvStore.Core.Tests.PartitionLogs;

/// <summary>Tests how member C, which has missed more batches than the others keep, gets the rows again.</summary>
public sealed class ImageCopySpec : LogScenario
{
    private const int MinImageBytes = 1000;

    [Theory]
    [InlineData(MinImageBytes, 1)]
    [InlineData(MinImageBytes - 1, 0)]
    public void Large_rows_are_copied_as_an_image(int rowBytes, int images)
    {
        LeaveBehind();
        World.RowBytes = rowBytes;

        C.Start();

        AssertHeals();
        Assert.Equal((images, images), (C.Images.Begun, C.Images.Installed));
    }

    [Fact]
    public void The_members_keep_the_batches_that_follow_a_slow_image()
    {
        LeaveBehind();
        C.Images.TransferTime = TimeSpan.FromMinutes(1);

        C.Start();
        for (var i = 0; i < 25; i++) Settle(A, 2, times: 4);

        AssertHeals();
        Assert.Equal(1, C.Images.Begun);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_three_failed_images_the_member_copies_pages(bool failsToInstall)
    {
        LeaveBehind();
        C.Images.FailsToInstall = failsToInstall;
        C.Images.FailsToFetch = !failsToInstall;

        C.Start();

        AssertHeals();
        Assert.Equal((3, 0), (C.Images.Begun, C.Images.Installed));
    }

    [Fact]
    public void A_member_that_has_lost_its_vote_takes_an_image_and_abstains_until_it_has_recovered_the_vote()
    {
        LeaveBehind();
        World.EndsEpochs = false;

        C.LoseVote();
        World.Run(10);

        Assert.Equal(1, C.Images.Installed);
        Assert.True(C.Disk.State is { IsComplete: true, Abstains: true, Promised.IsNone: true });
        World.EndsEpochs = true;
        AssertHeals();
    }

    /// <summary>A step lasts 1 ms, and the last one ends after the copy. The world compares the rows at each start.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_power_failure_of_either_side_at_any_step_leaves_the_right_rows(bool ofSources)
    {
        var isOver = false;
        for (var steps = 0; !isOver; steps++)
        {
            LeaveBehind(seed: steps);
            var promised = C.Disk.State!.Promised;
            C.Start();
            while (C.Images.Begun == 0) World.Run(0.001);
            World.Run(steps * 0.001);
            isOver = steps > 50 && C.Log!.Health == LogHealth.Intact;

            foreach (var node in ofSources ? [A, B] : new[] { C })
            {
                node.Crash();
                node.Start();
            }

            Assert.True(C.Disk.State!.Promised >= promised);
            AssertHeals();
            Assert.Equal(2 * 40, Add(C, 0));
        }
    }

    private void LeaveBehind(int seed = 1)
    {
        var options = new LogOptions { MaxRetainedBytes = 500, PageBytes = 200, MinImageBytes = MinImageBytes };
        World = new LogWorld(seed, options: options) { RowBytes = MinImageBytes };
        Settle(A, 2, times: 10);
        C.Crash();
        Settle(A, 2, times: 30);
    }
}
