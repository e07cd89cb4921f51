using Akka.Actor;
using KvStore.Core.Placement;
using KvStore.Http.Contracts.Outcomes;
using KvStore.Http.Palettes;
using KvStore.Node;
using Microsoft.AspNetCore.Http;
using Petabridge.Cmd;

namespace KvStore.Listeners.Tests.Palettes;

/// <summary>Tests the responses of the <c>kv</c> palette's handler, on a single-node cluster.</summary>
public sealed class KvPaletteSpec() : ActorSpec(TestNodes.ConfigOf(TestNodes.Alone)), IAsyncLifetime
{
    private const string Id = "6f1d3c5a8e7b4290a1c3e5f708192a3b";
    private KvNode _node = null!;

    public async Task InitializeAsync() => _node = await TestNodes.Start(Sys);

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public void Every_command_of_the_palette_is_answered_and_ends()
    {
        string[] reads = ["status", "ring", "transfers", "hints", "anti-entropy", "repair", "links", "buckets", "clear"];
        foreach (var command in reads) Assert.False(Ask(command).HasFailed, command);
        string[] refused = ["plan", "commit", "cancel"];
        foreach (var command in refused) Assert.Contains("Nothing was changed", Failed(command), StringComparison.Ordinal);
    }

    [Fact]
    public void Replies_of_the_HTTP_listener_are_shown_as_lines_of_text()
    {
        var status = Ask("status").Lines;
        Assert.Contains($"node id     {Id}", status);
        Assert.Contains("quorum      n 1, r 1, w 1", status);
        Assert.Equal($"  {Id}  127.0.0.1:4053        yes        {ClusterVersion.Highest}", status.Last(line => line.Length > 0));
        Assert.Equal(
            [
                "filling none", "sending none", "images none", "received bytes 0", "received bytes per second 0", "sent bytes 0",
                "sent bytes per second 0", "",
            ],
            Ask("transfers").Lines.Select(line => string.Join(' ', line.Split(' ', StringSplitOptions.RemoveEmptyEntries))));
        Assert.Contains($"  {Id}  127.0.0.1:4053        100     valid   64    64        yes", Ask("ring").Lines);
        Assert.Equal(64, Ask("ring", ("-p", "")).Lines.Count(line => line.Contains("at rest", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_key_is_located_by_its_text_or_its_bytes()
    {
        var byText = Ask("locate", ("-k", "fruit"));
        Assert.Contains("key        fruit", byText.Lines);
        Assert.Equal(byText.Lines, Ask("locate", ("-x", "6672756974")).Lines);
        Assert.Equal("'kv locate' needs a key: -k TEXT, or -x DIGITS. Nothing was done.", Failed("locate"));
        Assert.Contains("no bucket 'nowhere'", Failed("locate", ("-k", "fruit"), ("-b", "nowhere")), StringComparison.Ordinal);
        Assert.Contains("not found", string.Join('\n', Ask("explain", ("-k", "fruit")).Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void A_value_is_put_read_as_text_and_deleted()
    {
        Assert.False(Ask("put", ("-k", "fruit"), ("-v", "pear")).HasFailed);
        Assert.False(Ask("put", ("-k", "fruit"), ("-v", "\e[2Jplum")).HasFailed);
        Assert.Equal(["\\x1b[2Jplum", ""], Ask("get", ("-k", "fruit")).Lines);
        Assert.False(Ask("delete", ("-k", "fruit")).HasFailed);
        Assert.Equal("The key has no value.", Failed("get", ("-k", "fruit")));
        Assert.Contains("'nowhere'", Failed("put", ("-k", "a"), ("-v", "b"), ("-b", "nowhere")), StringComparison.Ordinal);
    }

    [Fact]
    public void A_change_is_staged_by_an_id_prefix_and_then_discarded()
    {
        Assert.Equal(
            "staged: nothing moves yet. 'kv plan' shows what would move, 'kv commit' starts it",
            Ask("leave", ("-n", Id[..4])).Lines[^1]);
        Assert.Contains("staged      leave 6f1d3c5a", Ask("ring").Lines);
        Assert.Contains("No node would be left", Failed("plan"), StringComparison.Ordinal);
        Assert.Equal("nothing is staged here any more", Ask("clear").Lines[^1]);
        Assert.Contains("staged      none", Ask("ring").Lines);
    }

    [Theory]
    [InlineData("6f1")]
    [InlineData("ffff")]
    [InlineData("")]
    public void An_unknown_node_name_changes_nothing(string name)
    {
        Assert.StartsWith(
            $"'{name}' does not identify exactly one node. Nothing was changed.", Failed("remove", ("-n", name)),
            StringComparison.Ordinal);
        Assert.Contains("staged      none", Ask("ring").Lines);
    }

    [Fact]
    public void Control_characters_in_text_do_not_reach_the_terminal()
    {
        var shown = ResponseLines.Of(Results.Json(
            new { schema = 1, name = "\e[2J", list = new[] { new { text = "a\nb", more = new { n = 1, none = "" } } } }));
        Assert.Equal(["name  \\x1b[2J", "list:", "  text    more", "  a\\x0ab  n 1", ""], shown.Select(response => response.Msg));
    }

    [Fact]
    public void A_change_that_a_member_has_not_confirmed_does_not_succeed()
    {
        const string message = "These nodes have not confirmed the change: 6f1d.";

        var unconfirmed = ResponseLines.Of(Results.Json(new ChangeResponse("done", message, "1.2")), last: "set");
        var confirmed = ResponseLines.Of(Results.Json(new ChangeResponse("done", "", "1.2")), last: "set");

        Assert.Equal(message, Assert.IsType<ErroredCommandResponse>(Assert.Single(unconfirmed)).Msg);
        Assert.Equal("set", confirmed[^1].Msg);
    }

    [Fact]
    public void A_repair_says_that_it_has_only_started_and_covers_one_node() =>
        Assert.StartsWith("started on this node only", Ask("repair").Lines[^1], StringComparison.Ordinal);

    [Fact]
    public void A_node_that_does_not_answer_is_reported_as_silent()
    {
        Assert.Equal("No answer in time. Nothing was changed. Try again, or ask another node.",
            ResponseLines.OfFailure(new AskTimeoutException("late"), isRead: true).Single().Msg);
        Assert.Equal("No answer in time. The change may still be made. Check its outcome before you try again.",
            ResponseLines.OfFailure(new AskTimeoutException("late"), isRead: false).Single().Msg);
    }

    private string Failed(string command, params (string Switch, string Value)[] arguments)
    {
        var (lines, hasFailed) = Ask(command, arguments);
        Assert.True(hasFailed, string.Join('\n', lines));
        return Assert.Single(lines);
    }

    private (List<string> Lines, bool HasFailed) Ask(string command, params (string Switch, string Value)[] arguments)
    {
        var asking = CreateTestProbe();
        var handler = Sys.ActorOf(new KvPalette(_node, Address.Parse("akka.tcp://kv@127.0.0.1:4053")).HandlerProps);
        asking.Send(handler, new Command("kv", command, [.. arguments.Select(one => Tuple.Create(one.Switch, one.Value))]));
        var lines = new List<string>();
        while (true)
        {
            var reply = asking.ExpectMsg<object>();
            foreach (var response in reply as IEnumerable<CommandResponse> ?? [(CommandResponse)reply])
            {
                lines.Add(response.Msg);
                if (response.Final) return (lines, response is ErroredCommandResponse);
            }
        }
    }
}
