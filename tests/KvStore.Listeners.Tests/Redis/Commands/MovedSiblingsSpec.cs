using System.Text.RegularExpressions;
using KvStore.Core.Buckets;
using KvStore.Core.Coordination;
using KvStore.Core.Identity;
using KvStore.Wire;

namespace KvStore.Listeners.Tests.Redis.Commands;

/// <summary>Tests that the commands which move or copy a key take all of its siblings along.</summary>
public sealed partial class MovedSiblingsSpec(RespNode node) : IClassFixture<RespNode>, IDisposable
{
    private const string Early = "8000000000000", Late = "9000000000000";

    private readonly RawRedis _redis = new(node.Port.Port);

    public static TheoryData<string, string, string> Moves()
    {
        string[] moves =
        [
            "RENAME FROM TO", "RENAMENX FROM TO", "COPY FROM TO", "SET TO v-old; RENAME FROM TO",
            "HSET TO field old; COPY FROM TO REPLACE", "INCR TO; RENAME FROM TO",
            "MULTI; RENAME FROM FROM-2; RENAME FROM-2 TO; EXEC",
            $"MULTI; PEXPIREAT FROM {Late}; RENAME FROM TO; PERSIST TO; EXEC",
            "EVAL redis.call('RENAME',KEYS[1],KEYS[2]) 2 FROM TO",
        ];
        var cases = new TheoryData<string, string, string>();
        foreach (var (number, move) in moves.Index())
        {
            cases.Add(move, $"{{one}}near{number}", $"{{one}}to{number}");
            cases.Add(move, $"{{one}}far{number}", $"{{two}}to{number}");
        }
        return cases;
    }

    public void Dispose() => _redis.Dispose();

    [Theory]
    [MemberData(nameof(Moves))]
    public void The_destination_has_all_siblings_and_the_same_latest_one(string move, string from, string to)
    {
        PutSiblings(from);

        Ask(move.Replace("FROM", from, StringComparison.Ordinal).Replace("TO", to, StringComparison.Ordinal));

        Assert.Equal("v-eggs v-milk v-tea", SiblingsOf(to));
        Assert.Equal("$6 v-milk", Ask($"GET {to}"));
        Assert.Equal(move.Contains("COPY", StringComparison.Ordinal) ? "v-eggs v-milk v-tea" : "", SiblingsOf(from));
    }

    [Theory]
    [InlineData("moved", "MOVE moved 1")]
    [InlineData("copied", "COPY copied copied DB 1")]
    public void Another_database_gets_all_siblings(string key, string move)
    {
        PutSiblings(key);

        Assert.Equal(":1", Ask(move));

        Assert.Equal("$6 v-milk", Ask($"SELECT 1; GET {key}"));
        Assert.Equal("v-eggs v-milk v-tea", SiblingsOf(key));
    }

    [Theory]
    [InlineData(2, BucketPolicy.LastWriterWins)]
    [InlineData(3, BucketPolicy.Strong)]
    public async Task A_move_to_a_database_without_siblings_is_refused_until_they_are_resolved(int database, BucketPolicy policy)
    {
        await node.ChangeBuckets(
            new BucketChange.Create(Databases.NameOf(database), policy, Quorum.OfMajorities(1, sloppy: false)));
        var key = $"conflict{database}";
        PutSiblings(key);

        Assert.StartsWith("-ERR the key has siblings", _redis.Ask("MOVE", key, $"{database}"), StringComparison.Ordinal);

        Assert.Equal("v-eggs v-milk v-tea", SiblingsOf(key));
        Assert.Equal(":1", Ask($"COPY {key} latest DB {database}"));
        Assert.Equal(":1", Ask($"SET {key} v-all; MOVE {key} {database}"));
    }

    [Theory]
    [InlineData("{one}changed")]
    [InlineData("{two}changed")]
    public void A_write_in_the_same_transaction_still_replaces_all_siblings(string to)
    {
        PutSiblings("{one}appended");

        Ask($"MULTI; RENAME {{one}}appended {to}; APPEND {to} s; EXEC");

        Assert.Equal("v-milks", SiblingsOf(to));
    }

    [Theory]
    [InlineData("{one}expiring")]
    [InlineData("{two}expiring")]
    public async Task Each_sibling_keeps_its_expiry(string to)
    {
        Ask($"KV.PUT {{one}}timed v-tea PXAT {Early}; KV.PUT {{one}}timed v-milk PXAT {Late}; RENAME {{one}}timed {to}");

        Assert.Equal($":{Late}", Ask($"PEXPIRETIME {to}"));
        var get = new ClientProtocol.Get(new RequestId(1, 1), new BucketKey(BucketName.Default, Key.Of(to)), HangGuard.Timeout);
        var read = Assert.IsType<ClientProtocol.GetDone>(await node.Spaces.Gateway.Ask(get, CancellationToken.None));
        Assert.Equal([Early, Late], read.State.Siblings.ToArray().Select(sibling => $"{sibling.ExpiresAt}").Order());
    }

    [GeneratedRegex("(?<= )v-[a-z]+(?= )")]
    private static partial Regex Value();

    private void PutSiblings(string key) => Ask($"KV.PUT {key} v-tea; KV.PUT {key} v-eggs; KV.PUT {key} v-milk");

    private string SiblingsOf(string key) =>
        string.Join(' ', Value().Matches(Ask($"KV.GET {key}")).Select(match => match.Value).Order(StringComparer.Ordinal));

    /// <summary>Sends commands that must succeed, and returns the last reply.</summary>
    private string Ask(string commands)
    {
        var reply = "";
        foreach (var command in commands.Split("; "))
        {
            reply = _redis.Ask(command.Split(' ')).ReplaceLineEndings(" ").TrimEnd();
            Assert.False(reply.StartsWith('-'), $"{command}: {reply}");
        }
        return reply;
    }
}
