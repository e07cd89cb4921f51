using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Causality;
using KvStore.Core.Identity;
using KvStore.Core.Transactions;
using KvStore.Data;
using KvStore.Redis.Commands;
using KvStore.Redis.Commands.Codecs;
using KvStore.Redis.Commands.Transactions;
using KvStore.Releases;
using KvStore.Upgrade;

namespace KvStore.Compatibility;

/// <summary>
/// Adds sloppy commits to the default bucket of the stored 0.4.0 cluster, in that release's format. The recorded ones only
/// increment counters. Node 3 has missed half of the cluster's writes.
/// </summary>
internal static class SloppyTransactions
{
    private static readonly Incarnation Leader = new(new NodeId(7, 7), 1);

    public static StoredDirectories Cluster()
    {
        var directories = StoredDirectories.Of(StoredCluster.Fourth);
        using var cluster = directories.Open();
        var nodes = cluster.Nodes;
        var time = directories.Now.ToUnixTimeMilliseconds();
        var number = 0UL;
        Reserve([nodes[2]], "HSET", "large:hash", "added", "value");
        Reserve(nodes, "RPUSH", "list", "pushed");
        Reserve([nodes[0], nodes[1]], "INCRBY", "counter", "5");
        Reserve(nodes, "DEL", "large:set");
        Reserve(nodes, "EVAL", "return redis.call('APPEND', KEYS[1], '!')", "1", "string");

        // This transaction has no decision.
        number++;
        foreach (var node in nodes) WriteReservation(node, number, time, "undecided", ["SET", "undecided", "1"]);

        // This part has run on node 1, and its end has reached no other node.
        Reserve([nodes[1], nodes[2]], "APPEND", "half", "once");
        var dot = new Dot(Leader, number + 100);
        Write(nodes[0], "half", RecordOf(number), new SiblingSet(VersionVector.Of(dot), Sibling.Tombstone(dot)));
        Write(nodes[0], "half", NameOf("half"), StateOf(number, "once"u8.ToArray()));
        return directories;

        void Reserve(IEnumerable<StoppedNode> holders, params string[] command)
        {
            number++;
            var key = command[0] == "EVAL" ? command[3] : command[1];
            foreach (var node in holders) WriteReservation(node, number, time, key, command);

            // The deciding part and its decision have reached only node 2.
            var decider = $"decider:{number}";
            var decision = new FieldBuffer();
            decision.Number(2);
            decision.Keys([Key.Of(decider)]);
            var record = new BucketKey(TransactionKeys.Bucket, Key.Of($"d/{new RequestId(1, number)}"));
            Write(nodes[1], decider, record, StateOf(number, decision.Written));
            Write(nodes[1], decider, NameOf(decider), StateOf(number, "decided"u8.ToArray()));
        }
    }

    public static BucketKey NameOf(string key) => new(BucketName.Default, Key.Of(key));

    private static void WriteReservation(StoppedNode node, ulong number, long time, string key, string[] command)
    {
        var invocation = new Invocation(command[0], [.. command.Skip(1).Select(word => Encoding.UTF8.GetBytes(word))]);
        var fields = new FieldBuffer();
        fields.Number(1); // the format
        fields.Number(1); // the session
        fields.Number(number);
        fields.Bucket(BucketName.Default);
        fields.Epoch(node.Ring!.Buckets.Find(BucketName.Default)!.CreatedAt);
        fields.Count(time);
        fields.Bytes(Encoding.UTF8.GetBytes($"decider:{number}"));
        fields.Keys([Key.Of(key)]);
        fields.Keys([Key.Of(key)]);
        fields.Bytes(InvocationCodec.Encode(Transaction.Of([], [invocation])).Span);
        Write(node, key, RecordOf(number), StateOf(number, fields.Written));
    }

    private static BucketKey RecordOf(ulong number) => new(TransactionKeys.Bucket, Key.Of($"r/default/{number}"));

    private static SiblingSet StateOf(ulong counter, ReadOnlyMemory<byte> value)
    {
        var dot = new Dot(Leader, counter);
        return new SiblingSet(VersionVector.Of(dot), Sibling.OfValue(dot, value));
    }

    /// <summary>Writes a state into the partition of a key.</summary>
    private static void Write(StoppedNode node, string key, BucketKey name, SiblingSet state)
    {
        var bytes = new byte[SiblingSetCodec.MaxSize(state)];
        var length = SiblingSetCodec.Write(bytes, state);
        node.Store.Put(DataKeys.State(node.Ring!.PartitionOf(NameOf(key)), name), bytes.AsSpan(0, length)).ThrowIfRefused();
    }
}
