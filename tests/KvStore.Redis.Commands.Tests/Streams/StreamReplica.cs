using System.Text;
using KvStore.Core.Causality;
using KvStore.Core.Cells;
using KvStore.Core.Identity;
using KvStore.Core.Objects;

namespace KvStore.Redis.Commands.Tests.Streams;

/// <summary>One replica of the stream <c>k</c>, which runs commands and merges as in a bucket with siblings.</summary>
/// <param name="node">The node's number.</param>
internal sealed class StreamReplica(uint node)
{
    private SiblingSet _state = SiblingSet.Empty;
    private ulong _writes;

    public long Now { get; set; } = 100;

    public bool IsIsolated { get; set; }

    public Members Members => Members.Of(ObjectType.Stream, _state.Cells);

    /// <summary>Merges the states of replicas, and ends their isolation.</summary>
    public static void Heal(params StreamReplica[] replicas)
    {
        var merged = replicas.Select(replica => replica._state).Aggregate((a, b) => SiblingSet.Sync(a, b));
        foreach (var replica in replicas)
        {
            replica._state = merged;
            replica.IsIsolated = false;
        }
    }

    /// <summary>Flattens a reply into its strings and numbers.</summary>
    public static string[] Texts(Reply reply) => reply switch
    {
        Reply.Bytes bytes => [Encoding.Latin1.GetString(bytes.Value.Span)],
        Reply.Integer number => [$"{number.Value}"],
        Reply.Status status => [status.Word],
        Reply.Error error => [error.Code, error.Text],
        Reply.List list => [.. list.Items.SelectMany(Texts)],
        Reply.Marked marked => Texts(marked.Plain),
        _ => [],
    };

    public string[] Run(string command)
    {
        var keys = new TestKeys { ["k"] = Members.Count > 0 ? KeyValue.Of(Members) : KeyValue.Nothing };
        var at = TestKeys.At(Now) with { IsolatedWriter = IsIsolated ? node : 0 };
        var before = keys["k"];
        var reply = keys.Run(TestKeys.Read(command.Split(' ')), at);
        if (keys["k"].Members is { } after && after != before.Members)
        {
            var dot = new Dot(new Incarnation(new NodeId(node, node), 1), ++_writes);
            _state = ObjectWrites.Write(_state, after, expiresAt: 0, new CellWrite(dot, new HybridTimestamp(_writes)));
        }
        return Texts(reply);
    }

    public string Ask(string command) => string.Join(' ', Run(command));

    /// <summary>Adds an entry with one field, and returns its ID.</summary>
    public string Add(string value, string id = "*") => Ask($"XADD k {id} f {value}");

    /// <summary>Returns the values of the entries that the group <c>g</c> delivers.</summary>
    public string[] Deliver(string consumer = "c", int count = 0) =>
        [.. Run($"XREADGROUP GROUP g {consumer} COUNT {count} STREAMS k >").Skip(1).Chunk(3).Select(entry => entry[2])];

    /// <summary>Returns a field of XINFO STREAM or XINFO GROUPS.</summary>
    public string Info(string subcommand, string name) =>
        Run($"XINFO {subcommand} k").SkipWhile(text => text != name).ElementAt(1);
}
