using KvStore.Cli.Backups.Restore;
using KvStore.Core.Calls;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Cli.Backups;

/// <summary>A restore counts a collection once, by what has become of it.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class PartSequenceSpec
{
    private const long Now = 1_000_000;

    private static readonly OutcomeCounts Restored = new(1, 0, 0), Replaced = new(0, 1, 0), Kept = new(0, 0, 1);

    private readonly List<bool> _sentAsFirst = [];

    [Fact]
    public async Task A_complete_collection_has_the_outcome_of_its_first_part() =>
        Assert.Equal(Replaced, await WriteThreeParts(expiresAt: 0, Replaced, Restored, Restored));

    [Theory]
    [InlineData(0)]
    [InlineData(2 * Now)]
    public async Task A_collection_that_a_client_deletes_is_not_counted_as_restored(long expiresAt)
    {
        Assert.Equal(Kept, await WriteThreeParts(expiresAt, Restored, Kept));
        Assert.Equal([true, false], _sentAsFirst);
    }

    [Fact]
    public async Task A_hash_is_begun_again_if_its_written_fields_have_expired()
    {
        Assert.Equal(Restored, await WriteThreeParts(expiresAt: Now, Restored, Kept, Restored, Restored));
        Assert.Equal([true, false, true, false], _sentAsFirst);
    }

    private async Task<OutcomeCounts> WriteThreeParts(long expiresAt, params OutcomeCounts[] replies)
    {
        var sequence = new PartSequence(Write, () => Now);
        var members = Members.OfSorted(ObjectType.Hash, [new Member("a"u8.ToArray(), default) { ExpiresAt = expiresAt }]);
        var sum = default(OutcomeCounts);
        for (var i = 0; i < 3; i++)
        {
            var key = new RestoredKey(Key.Of("k"), [default]) { Part = new RestoredPart(members, Source: 7, i == 0, i == 2) };
            sum = sum.Plus(await sequence.Add(new RestoreBatch([key], Replaces: true)));
        }
        return sum;

        Task<OutcomeCounts> Write(RestoreBatch batch)
        {
            _sentAsFirst.Add(batch.Keys[0].Part!.IsFirst);
            return Task.FromResult(replies[_sentAsFirst.Count - 1]);
        }
    }
}
