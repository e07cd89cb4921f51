using System.Text.RegularExpressions;

namespace KvStore.Smoke;

/// <summary>Runs kv demo from its start to its end, as a new user does.</summary>
public sealed partial class DemoSpec
{
    /// <summary>The output without the clocks, which depend on the elections that a busy machine may cause.</summary>
    private const string Expected = """
        Starting 3 nodes in DIRECTORY
        Each key has 3 replicas. A write waits for 2 of them, and a read for 2.

        1. Write through one node, and read through another
           PUT cart:N = milk through node 1 -> OK
           GET cart:N through node 2 -> milk
             node 1 has milk CLOCK
             node 2 has milk CLOCK
             node 3 has milk CLOCK
           The vector clock counts the writes that each node coordinated. n1 is node 1.

        2. Kill node 3, and go on
           SIGKILL to process N
           PUT cart:N = milk,tea through node 1 -> OK
           GET cart:N through node 2 -> milk,tea
             node 1 has milk,tea CLOCK
             node 2 has milk,tea CLOCK
             node 3 is down
           Node N keeps 1 hint for node 3: a record of the write that it missed.

        3. Restart node 3, and let the hint heal it
             node 1 has milk,tea CLOCK
             node 2 has milk,tea CLOCK
             node 3 has milk,tea CLOCK
           Hints delivered: N. Read repairs: 0. Anti-entropy repairs: 0.

        4. Cut node 3 off the network, and write on both sides
           PUT cart:N = milk,tea,jam through node 1 -> OK
           PUT cart:N = milk,tea,oil through node 3, waiting for 1 replica -> OK
             node 1 has milk,tea,jam CLOCK
             node 2 has milk,tea,jam CLOCK
             node 3 has milk,tea,oil CLOCK
           Each side's clock has a write that the other lacks: they are concurrent.

        5. Reconnect node 3: both values are kept, as siblings
             node 1 has milk,tea,jam (DOT) and milk,tea,oil (DOT) CLOCK
             node 2 has milk,tea,jam (DOT) and milk,tea,oil (DOT) CLOCK
             node 3 has milk,tea,jam (DOT) and milk,tea,oil (DOT) CLOCK

        6. Merge the siblings, and write with the causal context of the read
           GET cart:N through node 1 -> milk,tea,jam and milk,tea,oil
           PUT cart:N = milk,tea,jam,oil through node 1 -> OK
             node 1 has milk,tea,jam,oil CLOCK
             node 2 has milk,tea,jam,oil CLOCK
             node 3 has milk,tea,jam,oil CLOCK
           The new clock covers both siblings, so the merged value replaces them.

        The demo's nodes are stopped, and their data is deleted. Next:
           kv up --detach       starts a cluster that keeps its data
           kv put fruit apple   writes a key
           kv explain fruit     shows its replicas
           kv down              stops the cluster
        """;

    /// <summary>Each of these would make a node or kv fail, if the demo did not ignore it.</summary>
    private static readonly string[] ForeignVariables =
        ["KV_USER=anna", "KV_STORE__QUORUM__W=9", "AKKA__REMOTE__DOT_NETTY__TCP__PORT=none", "CLUSTER_PORT=none"];

    [Fact]
    public async Task The_demo_heals_a_node_resolves_siblings_and_leaves_nothing_behind()
    {
        using var demo = new DemoProcess(["KV_COMMAND=kv", .. ForeignVariables]);

        var ended = await demo.Result();

        // Only a busy machine makes the demo name the steps of a start.
        Assert.Matches(@"\A(node \d is still starting: .*\n?)*\z", ended.Errors);
        Assert.Equal(0, ended.ExitCode);
        Assert.Equal(Expected, WithPlaceholders(ended.Output));
        Assert.Empty(demo.BackgroundProcesses());
        Assert.Empty(Directory.GetFileSystemEntries(demo.TemporaryDirectory));
    }

    private static string WithPlaceholders(string output)
    {
        output = DemoDirectory().Replace(output, "DIRECTORY");
        output = Dot().Replace(output, "DOT");
        output = Clock().Replace(output, " CLOCK");
        output = VaryingNumber().Replace(output, "N");
        return RepeatedHint().Replace(output, "$1");
    }

    [GeneratedRegex("(?<=nodes in ).*kv-demo-.*")]
    private static partial Regex DemoDirectory();

    [GeneratedRegex(@"n[1-3](\.\d+)?:\d+")]
    private static partial Regex Dot();

    [GeneratedRegex(@" +clock \{DOT(, DOT)*\}")]
    private static partial Regex Clock();

    [GeneratedRegex(@"(?<=cart:|process |Node |delivered: )[1-9]\d*")]
    private static partial Regex VaryingNumber();

    /// <summary>If the leader changes during the write, both nodes may keep a hint.</summary>
    [GeneratedRegex(@"(   Node N keeps .*\n)\1")]
    private static partial Regex RepeatedHint();
}
