using System.Text;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.StrongCalls;

namespace KvStore.Redis.Commands.Tests;

/// <summary>Tests a command's view of a key whose replicas diverged, and of a strong key.</summary>
public sealed class KeyValueSpec
{
    private const long Now = 1000;

    private static readonly Incarnation Writer = Incarnation.Of(new NodeId(1, 1), 1, 1);

    [Fact]
    public void The_latest_sibling_is_shown_and_the_others_are_counted()
    {
        var state = StateOf(Version(1, "early", at: 10), Version(2, "late", at: 30), Version(3, "between", at: 20));
        Assert.Equal(("late", 2), Seen(state, ConflictPolicy.Siblings));
        Assert.Equal(("late", 0), Seen(state, ConflictPolicy.LastWriterWins));
    }

    [Fact]
    public void The_expiry_of_the_latest_sibling_reveals_no_earlier_one()
    {
        var state = StateOf(Version(1, "early", at: 10), Version(2, "gone", at: 30, expiresAt: Now));
        Assert.Equal(("", 1), Seen(state, ConflictPolicy.Siblings));
        Assert.Equal(("", 0), Seen(state, ConflictPolicy.LastWriterWins));
    }

    [Fact]
    public void A_concurrent_delete_or_an_earlier_expired_sibling_hides_no_value()
    {
        var delete = Sibling.Tombstone(new Dot(Writer, 3)).With(default, HybridTimestamp.AtMilliseconds(30), expiresAt: 0);
        var state = StateOf(Version(1, "gone", at: 10, expiresAt: Now), Version(2, "stays", at: 20), delete);
        Assert.Equal(("stays", 0), Seen(state, ConflictPolicy.Siblings));
    }

    [Fact]
    public void A_deleted_key_holds_nothing() =>
        Assert.Equal(
            KeyValue.Nothing, KeyValue.Of(StateOf(Sibling.Tombstone(new Dot(Writer, 1))), ConflictPolicy.Siblings, Now, out _));

    [Fact]
    public void A_strong_key_has_its_version_whether_there_is_a_value_or_not()
    {
        var written = new VersionedData(new byte[3], 1);
        Assert.Equal((true, 1UL), (KeyValue.Of(written).Exists, KeyValue.Of(written).Version));
        var deleted = new VersionedData(null, 2);
        Assert.Equal((false, 2UL), (KeyValue.Of(deleted).Exists, KeyValue.Of(deleted).Version));
    }

    private static (string Value, int Hidden) Seen(SiblingSet state, ConflictPolicy policy)
    {
        var held = KeyValue.Of(state, policy, Now, out var hidden);
        return (Encoding.ASCII.GetString(held.Bytes.Span), hidden);
    }

    private static Sibling Version(ulong number, string value, long at, long expiresAt = 0) =>
        Sibling.OfValue(new Dot(Writer, number), Encoding.ASCII.GetBytes(value))
            .With(new RequestId(1, number), HybridTimestamp.AtMilliseconds(at), expiresAt);

    private static SiblingSet StateOf(params Sibling[] versions) =>
        SiblingSet.Of(VersionVector.Of(new Dot(Writer, (ulong)versions.Length)), versions);
}
