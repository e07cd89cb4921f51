using KvStore.Core.Identity;

namespace KvStore.Client.Tests;

public sealed class ConnectionStringSpec
{
    [Theory]
    [InlineData("a:1, b:2")]
    [InlineData("a:1,b:2;")]
    [InlineData("contactpoints=a:1,b:2")]
    [InlineData("MaxAttempts=4; ContactPoints = a:1,b:2")]
    public void The_addresses_come_first_or_by_name(string text)
    {
        var parsed = KvConnectionString.Parse(text);
        Assert.Equal(["a:1", "b:2"], parsed.ContactPoints);
        Assert.Equal(KvClientOptions.Default, parsed.Options);
    }

    [Fact]
    public void Settings_override_the_given_options_and_may_be_quoted()
    {
        var given = new KvClientOptions { Site = "east", MaxAttempts = 2 };

        var parsed = KvConnectionString.Parse(
            "[::1]:4053;user=shop;Password='a;b=c';Bucket=carts;RequestTimeout=1.5s;AttemptTimeout=250ms;"
            + "ConnectTimeout=00:01:00;MaxAttempts=3;HedgeReads=false;RetryShare=0.5",
            given);

        var expected = given with
        {
            User = "shop",
            Password = "a;b=c",
            Bucket = BucketName.Create("carts"),
            RequestTimeout = TimeSpan.FromSeconds(1.5),
            AttemptTimeout = TimeSpan.FromMilliseconds(250),
            ConnectTimeout = TimeSpan.FromMinutes(1),
            MaxAttempts = 3,
            HedgeReads = false,
            RetryShare = 0.5,
        };
        Assert.Equal(expected, parsed.Options);
    }

    [Fact]
    public void Every_option_that_text_can_express_is_a_setting()
    {
        var options = typeof(KvClientOptions).GetProperties().Select(option => option.Name)
            .Except([nameof(KvClientOptions.PasswordProvider), nameof(KvClientOptions.LoggerFactory)]);
        Assert.Equal(options.Order(), KvConnectionString.SettingNames.Order());
    }

    [Theory]
    [InlineData("Site=east", "no address")]
    [InlineData("a:1,b", "address number 2")]
    [InlineData("a:1;Timeout=5s", "'timeout' is not a setting")]
    [InlineData("a:1;RequestTimeout=5", "RequestTimeout: Write a duration")]
    [InlineData("a:1;RequestTimeout=99999999999999999999s", "RequestTimeout: Write a duration")]
    [InlineData("a:1;RequestTimeout=90s", "at most a minute")]
    [InlineData("a:1;MaxAttempts=many", "MaxAttempts: Write a whole number")]
    [InlineData("a:1;Bucket=No", "Bucket: A bucket name")]
    [InlineData("a:1;User=shop", "User needs a password")]
    [InlineData("a:1;Password=x;secret", "in quotes")]
    [InlineData("a:1;Password=x;secret=y", "in quotes")]
    [InlineData("a:1,password=secret", "semicolons")]
    [InlineData("redis://shop:secret@a:1", "address number 1")]
    [InlineData("rediss://:secretQ9w=@a:1", "is not a setting")]
    [InlineData("shop:secret=@a:1", "is not a setting")]
    [InlineData("akka.tcp://shop:secret@a:1", "address number 1")]
    [InlineData("a:1;AuthorityFile=ca.pem Password=secret", "AuthorityFile: Separate settings with semicolons")]
    [InlineData("a:1;AuthorityFile=ca.pem Password = secret", "AuthorityFile: Separate settings with semicolons")]
    public void A_mistake_is_explained_without_the_password(string text, string explanation)
    {
        var problem = Assert.Throws<ArgumentException>("connectionString", () => KvConnectionString.Parse(text));
        Assert.Contains(explanation, problem.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", problem.ToString(), StringComparison.Ordinal);
    }
}
