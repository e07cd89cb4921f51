using KvStore.Commands.Copies;
using KvStore.Core.Calls;
using KvStore.Core.Identity;

namespace KvStore.Listeners.Tests.Keys;

/// <summary>A leader of release 0.4.0 cannot read a part with more keys than a command may declare.</summary>
public sealed class PartSizeSpec
{
    [Theory]
    [InlineData(true, 1, true)]
    [InlineData(true, 2, false)]
    [InlineData(false, 1, false)]
    public void A_large_part_is_refused_until_the_upgrade_has_ended(bool isUpgrading, int partitions, bool isRefused)
    {
        var copies = new KeyCopies(key => new PartitionId(key.Span[0] % partitions)) { NeedsSmallParts = isUpgrading };

        for (var key = 0; key <= BatchLimits.MaxKeys; key++) copies.Use(BitConverter.GetBytes(key));

        Assert.Equal(isRefused ? CopyLimits.TooManyBeforeUpgrade : null, copies.Excess);
    }
}
