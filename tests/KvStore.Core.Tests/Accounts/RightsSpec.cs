using System.Text;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;

namespace KvStore.Core.Tests.Accounts;

/// <summary>Tests the rule that decides for every port.</summary>
public sealed class RightsSpec
{
    private static readonly BucketName Shop = BucketName.Create("shop"), Other = BucketName.Create("other");

    private static readonly Rights Limited =
        new(Role.Write, new PatternSet(["sh*"]), new PatternSet(["cart:*", "user:?:name"]), new PatternSet(["news.*"]));

    [Fact]
    public void A_role_includes_the_ones_below_it_and_a_revoked_login_has_none()
    {
        foreach (var needed in Enum.GetValues<Role>())
        {
            Assert.All(Enum.GetValues<Role>(), role => Assert.Equal(role >= needed, Rights.Of(role).Allows(Access.Of(needed))));
            Assert.Equal(Denial.Role, Rights.None.Check(Access.Of(needed)));
        }
    }

    [Fact]
    public void A_key_needs_both_its_bucket_and_a_key_pattern()
    {
        Assert.Equal(Denial.None, Limited.Check(Access.ToKey(Role.Write, Shop, "cart:1"u8)));
        Assert.Equal(Denial.None, Limited.Check(Access.ToKey(Role.Read, Shop, "user:7:name"u8)));
        Assert.Equal(Denial.Key, Limited.Check(Access.ToKey(Role.Read, Shop, "user:77:name"u8)));
        Assert.Equal(Denial.Bucket, Limited.Check(Access.ToKey(Role.Read, Other, "cart:1"u8)));
    }

    [Fact]
    public void A_whole_bucket_needs_all_its_keys_and_shared_code_needs_everything()
    {
        var allKeys = Limited with { Keys = PatternSet.All };
        Assert.Equal(Denial.None, Limited.Check(Access.InBucket(Role.Read, Shop)));
        Assert.Equal(Denial.Key, Limited.Check(Access.ToWholeBucket(Role.Read, Shop)));
        Assert.Equal(Denial.None, allKeys.Check(Access.ToWholeBucket(Role.Write, Shop)));
        Assert.Equal(Denial.Bucket, allKeys.Check(Access.ToWholeBucket(Role.Read, Other)));
        Assert.False(allKeys.IsUnrestricted);
        Assert.False((allKeys with { Buckets = PatternSet.All }).IsUnrestricted);
        Assert.False(Rights.Of(Role.Read).IsUnrestricted);
        Assert.True(Rights.Of(Role.Write).IsUnrestricted);
    }

    [Fact]
    public void A_refusal_names_the_account_and_the_missing_right_but_not_the_key()
    {
        Assert.Null(Limited.Refusal("app", Access.ToChannel(Role.Write, "news.today"u8)));
        Assert.Equal(
            "Account 'app' may not use this key of bucket 'shop'. Nothing was changed. "
            + "Use another account, or ask an admin for the right.",
            Limited.Refusal("app", Access.ToKey(Role.Read, Shop, "token"u8)));
    }

    [Fact]
    public void Compiled_patterns_match_as_globs_do_and_a_covered_pattern_matches_nothing_more()
    {
        var random = new Random(40);
        var covered = 0;
        for (var round = 0; round < 50_000; round++)
        {
            var allowed = Text(@"ab**?[]\", 1);
            var asked = Bytes(Text(@"ab**?[]\", 0));
            var name = Bytes(Text(@"ab*\", 0));
            var set = new PatternSet([allowed]);
            Assert.Equal(GlobPattern.Matches(Bytes(allowed), name), set.Matches(name));
            if (!set.Covers(asked) || !GlobPattern.Matches(asked, name)) continue;
            covered++;
            Assert.True(set.Matches(name), $"{allowed} covers {Encoding.UTF8.GetString(asked)}");
        }
        Assert.True(covered > 100);

        string Text(string letters, int least) => new(random.GetItems<char>(letters, random.Next(least, 4)));

        static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
    }
}
