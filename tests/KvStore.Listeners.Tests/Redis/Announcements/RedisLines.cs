using KvStore.Listeners.Tests.Redis.Commands;

namespace KvStore.Listeners.Tests.Redis.Announcements;

/// <summary>Sends commands as lines of words, and returns replies in the short form of <see cref="ReplyTree"/>.</summary>
internal static class RedisLines
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    public static string Say(this RawRedis redis, string line)
    {
        redis.Send(line.Split(' '));
        return redis.Next();
    }

    public static string Next(this RawRedis redis) => $"{ReplyTree.Of(redis.Receive(Patience))}";

    /// <summary>Returns the pushes that precede the reply to a command, and that reply.</summary>
    public static (List<string> Pushes, string Reply) Exchange(this RawRedis redis, string line)
    {
        var pushes = new List<string>();
        var reply = redis.Say(line);
        for (; reply[0] == '>'; reply = redis.Next()) pushes.Add(reply);
        return (pushes, reply);
    }

    /// <summary>Sends a command, and returns once it has blocked.</summary>
    public static void Block(this RawRedis client, RawRedis observer, string line)
    {
        var id = client.Say("CLIENT ID")[1..];
        client.Send(line.Split(' '));
        Assert.True(SpinWait.SpinUntil(() => observer.IsBlocked(id), Patience), $"{line} has not blocked");
    }

    /// <summary>Returns the reply to INFO keyspace. A node leaves the section out if counting takes two seconds.</summary>
    public static string Keyspace(this RawRedis redis)
    {
        var reply = "";
        Assert.True(SpinWait.SpinUntil(
            () => (reply = redis.Ask("INFO", "keyspace")).Contains("# Keyspace", StringComparison.Ordinal), Patience));
        return reply;
    }

    public static bool IsBlocked(this RawRedis observer, string id) =>
        observer.Ask("CLIENT", "LIST", "ID", id).Contains(" flags=b ", StringComparison.Ordinal);
}
