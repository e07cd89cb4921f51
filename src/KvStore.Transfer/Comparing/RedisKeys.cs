using System.Globalization;
using System.Text;
using KvStore.Redis.Commands;
using KvStore.Transfer.Sources;

namespace KvStore.Transfer.Comparing;

/// <summary>Lists and reads the keys of Redis with ordinary commands, which hosted services allow too. Not thread-safe.</summary>
internal sealed class RedisKeys(RedisSource source, RedisLayout layout)
{
    /// <summary>Redis holds all replies of a pipeline in memory, so its length adapts to the size of the values.</summary>
    private const int MaxPipeline = 512, PipelineBytes = 1 << 20;

    private const int MaxRedirections = 8;

    /// <summary>The reply of PEXPIRETIME for a key that was deleted after its DUMP.</summary>
    private const int NoSuchKey = -2;

    private readonly HashSet<RedisConnection> _used = [];
    private int _pipeline = 1;

    /// <summary>Lists the keys of the selected databases. A key may be listed more than once.</summary>
    public IEnumerable<SourceKey[]> List(Predicate<int> takesDatabase) =>
        from shard in layout.Shards
        from database in source.DatabasesOf(shard.Primary)
        where takesDatabase(database)
        from page in List(shard.Primary, database)
        select page;

    /// <summary>Reads keys, and returns them in any order.</summary>
    public IEnumerable<(SourceKey Key, SourceValue Value)> Read(IEnumerable<SourceKey> keys)
    {
        foreach (var group in keys.GroupBy(key => (layout.OwnerOf(key.Name.Span), key.Database)))
        {
            var server = group.Key.Item1.Primary;
            var left = new ArraySegment<SourceKey>([.. group]);
            while (left.Count > 0)
            {
                var sent = left[..Math.Min(_pipeline, left.Count)];
                left = left[sent.Count..];
                var replies = source.Use(server, connection => Dump(connection, sent, isAsking: false));
                var bytes = replies.Sum(static reply => (reply.Payload as Reply.Bytes)?.Value.Length ?? 0L);
                _pipeline = Math.Clamp(bytes > PipelineBytes ? _pipeline / 4 : _pipeline * 2, 1, MaxPipeline);
                foreach (var (key, reply) in sent.Zip(replies)) yield return (key, ValueOf(server, key, reply));
            }
        }
    }

    private IEnumerable<SourceKey[]> List(RedisAddress server, int database)
    {
        var cursor = "0";
        do
        {
            (cursor, var keys) = source.Use(server, connection => Scan(connection, database, cursor));
            yield return keys;
        }
        while (cursor != "0");
    }

    private (string Cursor, SourceKey[] Keys) Scan(RedisConnection connection, int database, string cursor)
    {
        Select(connection, database);
        if (connection.Call("SCAN", cursor, "COUNT", "1000") is not Reply.List { Items: [Reply.Bytes next, Reply.List names] })
            throw connection.Unexpected("SCAN");
        SourceKey[] keys = [.. names.Items.OfType<Reply.Bytes>().Select(name => new SourceKey(database, name.Value))];
        return (Encoding.ASCII.GetString(next.Value.Span), keys);
    }

    private void Select(RedisConnection connection, int database)
    {
        // The reads would otherwise count as uses, and change which keys Redis evicts. Servers before 7.2 lack the command.
        if (_used.Add(connection)) connection.Try("CLIENT", "NO-TOUCH", "ON");
        connection.Select(database);
    }

    private Dumped[] Dump(RedisConnection connection, ArraySegment<SourceKey> keys, bool isAsking)
    {
        Select(connection, keys[0].Database);
        foreach (var key in keys)
        {
            Add("DUMP", key);
            Add("PEXPIRETIME", key);
        }
        connection.Flush();
        return [.. keys.Select(_ => new Dumped(Payload: Next(), Expiry: Next()))];

        void Add(string command, SourceKey key)
        {
            if (isAsking) connection.Add("ASKING");
            connection.Add(command, key.Name);
        }

        Reply Next()
        {
            if (isAsking) connection.Read();
            return connection.Read();
        }
    }

    private SourceValue ValueOf(RedisAddress server, SourceKey key, Dumped reply)
    {
        for (var left = MaxRedirections; left > 0 && reply.Error is { Code: "MOVED" or "ASK" } redirection; left--)
        {
            var place = redirection.Text.Split(' ')[^1];
            var colon = place.LastIndexOf(':');
            var port = int.Parse(place[(colon + 1)..], CultureInfo.InvariantCulture);
            server = server with { Host = colon > 0 ? place[..colon] : server.Host, Port = port };
            reply = source.Use(server, connection => Dump(connection, new([key]), isAsking: redirection.Code == "ASK"))[0];
        }
        if (reply.Error is { } error) throw RedisException.Of(server, "DUMP", error);
        if (reply is not { Payload: Reply.Bytes payload, Expiry: Reply.Integer expiry }) return default;
        return expiry.Value == NoSuchKey ? default : SourceValue.OfPayload(payload.Value, Math.Max(0, expiry.Value));
    }

    private readonly record struct Dumped(Reply Payload, Reply Expiry)
    {
        public Reply.Error? Error => Payload as Reply.Error ?? Expiry as Reply.Error;
    }
}
