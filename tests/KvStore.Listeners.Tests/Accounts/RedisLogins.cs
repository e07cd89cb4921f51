using System.Net.Sockets;
using KvStore.Listeners.Tests.Redis.Announcements;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>Connects to the Redis ports of an <see cref="AccountsFixture"/>.</summary>
internal static class RedisLogins
{
    public static RawRedis Redis(this AccountsFixture node, string account, int? port = null)
    {
        var redis = new RawRedis(port ?? node.RedisPort);
        Assert.Equal("+OK\r\n", redis.Ask("AUTH", account, AccountsFixture.PasswordOf(account)));
        return redis;
    }

    /// <summary>Returns the reply in short form.</summary>
    public static string Run(this RawRedis redis, params string[] words)
    {
        redis.Send(words);
        return redis.Next();
    }

    /// <summary>Asserts that the node closes the connection without sending anything more.</summary>
    public static void AssertClosed(this RawRedis redis, int maxReplies = 0) => Assert.NotEqual(
        SocketError.TimedOut,
        (Assert.ThrowsAny<IOException>(() => Enumerable.Range(0, maxReplies + 1).Select(_ => redis.Next()).ToList())
            .InnerException as SocketException)?.SocketErrorCode);
}
